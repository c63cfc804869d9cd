extension Graph {
    /// The graph as a Mermaid flowchart, which GitHub and many editors draw. Dotted arrows are choices, and hexagons
    /// are questions to people.
    public var mermaid: String { shape.mermaid }
}

extension GraphShape {
    var mermaid: String {
        let ids = Dictionary(
            (names + groups.keys.sorted()).enumerated().map { ($1, "n\($0)") }, uniquingKeysWith: { first, _ in first })
        func id(_ name: String) -> String { ids[name] ?? "unknown" }
        var lines = ["flowchart TD", "    start([start])"] + nodes(in: "", indent: "    ", id)
        lines += starts.map { "    start --> \(id($0))" }
        for edge in edges {
            for source in edge.sources {
                lines += edge.targets.map { "    \(id(source)) \(edge.isChoice ? "-.->" : "-->") \(id($0))" }
            }
        }
        return lines.joined(separator: "\n") + "\n"
    }

    /// The nodes of an embedded graph, or those outside of all embedded graphs.
    private func nodes(in group: String, indent: String, _ id: (String) -> String) -> [String] {
        func label(_ name: String) -> String? {
            guard name.hasPrefix(group) else { return nil }
            let rest = String(name.dropFirst(group.count))
            return groups.keys.contains { $0.hasPrefix(group) && rest.hasPrefix($0.dropFirst(group.count) + "/") }
                ? nil : rest
        }
        var lines: [String] = []
        for name in names {
            guard let label = label(name)?.inMermaid else { continue }
            lines.append(indent + id(name) + (questions.contains(name) ? "{{\"\(label)\"}}" : "[\"\(label)\"]"))
        }
        for name in groups.keys.sorted() {
            guard let label = label(name)?.inMermaid else { continue }
            lines.append("\(indent)subgraph \(id(name)) [\"\(label)\"]")
            lines += nodes(in: name + "/", indent: indent + "    ", id) + ["\(indent)end"]
        }
        return lines
    }
}

extension String {
    /// As the text of a node: without characters that would end it, or that would be markup.
    fileprivate var inMermaid: String {
        var text = ""
        for scalar in unicodeScalars {
            switch scalar {
            case "\"", "#", "<", ">", "&", "`", "\\": text += "#\(scalar.value);"
            case _ where scalar.value < 0x20: text += " "
            default: text.unicodeScalars.append(scalar)
            }
        }
        return text
    }
}
