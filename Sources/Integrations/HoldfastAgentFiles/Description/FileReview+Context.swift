import HoldfastAgents
import HoldfastYAML

/// Checks how a file uses the context of its runs. A placeholder that would stay as it is would give all customers the
/// same name, so every one must be known, and stand where it is filled in.
extension FileReview {
    mutating func checkContext(of file: JSONValue, _ root: FileNode) {
        for (member, names) in [("context", contextNames.values), ("secrets", contextNames.secrets)] {
            for name in names where !RunContext.isName(name) {
                note(root, "", [member], "'\(name)' has other characters than a-z, 0-9 and _, or over 64")
            }
        }
        for name in contextNames.secrets where contextNames.values.contains(name) {
            note(root, "", ["secrets"], "'\(name)' is listed under 'context' too; list it once")
        }
        for member in ["instructions", "description", "model", "fallback"] where Self.mentionsContext(file[member]) {
            note(root, "", [member], "the context is not filled in here: only tools can use it")
        }
        for name in (file["concurrency"]?["per"]?.object ?? [:]).keys.sorted() {
            checkContext(name, allowsSecret: false, root, "", ["concurrency", "per", name])
        }
        guard let schedule: ScheduleDescription = try? file["schedule"]?.decoded() else { return }
        do {
            _ = try schedule.times()
            try RunContext(schedule.context ?? [:]).check()
            try contextNames.check(RunContext(schedule.context ?? [:]))
        } catch {
            note(root, "", ["schedule"], "\(error)")
        }
    }

    mutating func checkContext(of tool: ToolDescription, _ node: FileNode, _ place: String) {
        // These are sent to a server, and are not recorded.
        let sent: [(String, String)] =
            (tool.http.map { [(node["http"] == nil ? "server" : "http", $0)] } ?? [])
            + (tool.headers ?? [:]).values.map { ("headers", $0) }
        for (member, text) in sent { checkContext(in: text, allowsSecret: true, node, place, member) }
        for (field, text) in tool.nameTemplates {
            // A fixed argument brings its value into the name.
            let fixed: [String] = ((try? Template(text))?.arguments ?? []).compactMap { tool.fixed?[$0] }
            for part in [text] + (field == "lock" ? [] : fixed) {
                checkContext(in: part, allowsSecret: false, node, place, field)
            }
        }
        for (name, text) in (tool.fixed ?? [:]).sorted(by: { $0.key < $1.key }) {
            // Pages show the arguments of jobs, and Celery's workers log them.
            checkContext(in: text, allowsSecret: tool.job == nil && tool.celery == nil, node, place, "fixed")
            checkOnlyContext(in: text, node, place, "fixed")
            if node["arguments"]?[name] != nil {
                note(node, place, ["fixed", name], "'\(name)' is listed under 'arguments' too; list it once")
            }
        }
        let names: [(String, String?)] = [
            ("memory", tool.memory), ("ledger", tool.ledger), ("values", tool.values), ("locks", tool.locks),
        ]
        for case (let member, let text?) in names {
            checkContext(in: text, allowsSecret: false, node, place, member)
            checkOnlyContext(in: text, node, place, member)
            if ["values", "locks"].contains(member), text.contains("{context."), !text.hasSuffix("/") {
                note(
                    node, place, [member], "end the prefix with /, or the names of 'ann' would include those of 'anna'")
            }
        }
        let fields: [String: JSONValue] = (try? JSONValue(encoding: tool))?.object ?? [:]
        let filled: Set<String> = Set(
            names.map(\.0) + [
                "http", "headers", "lock", "reads", "writes", "fixed", "described", "look_up", "look_ups",
            ])
        for member in fields.keys.sorted() where !filled.contains(member) && Self.mentionsContext(fields[member]) {
            let advice: String = member == "command" ? ": the program gets it as HOLDFAST_CONTEXT_NAME" : ""
            note(node, place, [member], "the context is not filled in here\(advice)")
        }
        if let child = tool.described?.first?.contextNames {
            let missing: [String] =
                child.values.filter { !contextNames.values.contains($0) }
                + child.secrets.filter { !contextNames.secrets.contains($0) }
            for name in missing {
                note(node, place, ["agent"], "that agent inherits '\(name)'; declare it here as it does")
            }
        }
    }

    private static func mentionsContext(_ value: JSONValue?) -> Bool { value?.text.contains("{context.") == true }

    private mutating func checkContext(
        in text: String, allowsSecret: Bool, _ node: FileNode, _ place: String, _ member: String
    ) {
        for match in text.matches(of: /\{context\.(\w+)\}/) {
            checkContext(String(match.output.1), allowsSecret: allowsSecret, node, place, [member])
        }
    }

    private mutating func checkContext(
        _ name: String, allowsSecret: Bool, _ node: FileNode, _ place: String, _ steps: [String]
    ) {
        if contextNames.secrets.contains(name) {
            if !allowsSecret { note(node, place, steps, "the secret '\(name)' would be recorded or shown here") }
        } else if !contextNames.values.contains(name) {
            let known: [String] = contextNames.values + contextNames.secrets
            let advice: String =
                known.isEmpty ? "declare it with 'context: [\(name)]'" : Spelling.advice(for: name, in: known)
            note(node, place, steps, "the context has no value '\(name)'; \(advice)")
        }
    }

    private mutating func checkOnlyContext(in text: String, _ node: FileNode, _ place: String, _ member: String) {
        guard let other = text.replacing(/\{context\.\w+\}/, with: "").firstMatch(of: /\$?\{[\w.\-]*\}/) else { return }
        note(node, place, [member], "\(other.output) is not filled in here; only {context.NAME} is")
    }
}
