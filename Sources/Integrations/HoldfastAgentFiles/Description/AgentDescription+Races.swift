extension AgentDescription {
    /// Advice about tools that seem to read and write the same thing without saying so. Two runs of such an agent can
    /// lose each other's updates. A file is correct in spite of it.
    package var undeclaredSharing: [String] {
        let single: [ToolDescription] = (tools ?? []).filter { $0.name != nil && $0.agent == nil }
        let readers: [ToolDescription] = single.filter { $0.effect == "pure" }
        return single.filter { $0.effect != "pure" }.compactMap { writer in
            let isDeclared: Bool = writer.writes != nil || writer.lock != nil
            let related: [ToolDescription] = readers.filter { $0.seemsToRead(whatIsWrittenBy: writer) }
            guard let reader = related.first(where: { $0.reads == nil }) ?? (isDeclared ? nil : related.first) else {
                return nil
            }
            let (reading, writing): (String, String) = (reader.name ?? "", writer.name ?? "")
            let missing: [String] =
                (reader.reads == nil ? ["'reads' to \(reading)"] : []) + (isDeclared ? [] : ["'writes' to \(writing)"])
            return "\(reading) seems to read what \(writing) writes, so two runs can lose an update; add "
                + "\(missing.joined(separator: " and ")), with the same name in both tools"
        }
    }
}

extension ToolDescription {
    /// Whether the writer's address lies at or below this one's, or the names of one can be filled in by the other.
    fileprivate func seemsToRead(whatIsWrittenBy writer: ToolDescription) -> Bool {
        if let read = resource, let written = writer.resource, written.starts(with: read),
            read.count == written.count || read.contains("{}")
        {
            return true
        }
        return writer.hasName(for: self, in: ["lock", "writes"]) || hasName(for: writer, in: ["reads"])
    }

    private func hasName(for other: ToolDescription, in fields: [String]) -> Bool {
        nameTemplates.contains { field, text in
            let arguments: [String] = (try? Template(text))?.arguments ?? []
            return fields.contains(field) && !arguments.isEmpty && arguments.allSatisfy { other.arguments?[$0] != nil }
        }
    }

    /// The parts of a request's address, without its query and the names of its arguments.
    private var resource: [String]? {
        http?.split(separator: " ").last?.prefix { $0 != "?" }.split(separator: "/").map { part in
            part.hasPrefix("{") && !part.hasPrefix("{context.") ? "{}" : String(part)
        }
    }
}
