extension ToolCall {
    /// A longer value is left out whole, because the part of a secret would not be masked.
    private static let longestShown: Int = 200

    /// The step's name for the message about a replay that differs. If the recorded step has this name too, it says
    /// what else differs.
    package func name(inPlaceOf recorded: ToolCall?) -> String {
        guard let recorded, recorded.tool == tool else { return tool }
        // The key of such a request is a digest.
        if role == .request, recorded.role == .request { return "\(tool) for another agent or another prompt" }
        let keys: (old: JSONValue, new: JSONValue) = (.string(recorded.id), .string(id))
        let difference: String? =
            Self.difference(try? JSONValue(text: recorded.arguments), try? JSONValue(text: arguments), at: [])
            ?? Self.difference(keys.old, keys.new, at: ["its key"])
        return "\(tool) with other arguments" + (difference.map { " (\($0))" } ?? "")
    }

    /// Describes the first place at which two values differ.
    private static func difference(_ old: JSONValue?, _ new: JSONValue?, at path: [String]) -> String? {
        if old == new { return nil }
        if let old = old?.object, let new = new?.object,
            let name = Set(old.keys).union(new.keys).filter({ old[$0] != new[$0] }).min()
        {
            return difference(old[name], new[name], at: path + [name])
        }
        if let old = old?.array, let new = new?.array, let index = zip(old, new).map(==).firstIndex(of: false) {
            return difference(old[index], new[index], at: path + ["\(index)"])
        }
        return "\(path.isEmpty ? "the value" : path.joined(separator: ".")) was \(shown(old)), and is \(shown(new))"
    }

    private static func shown(_ value: JSONValue?) -> String {
        guard let text = value?.text else { return "missing" }
        return text.utf8.count <= longestShown ? text : "a value of \(text.utf8.count) bytes"
    }
}
