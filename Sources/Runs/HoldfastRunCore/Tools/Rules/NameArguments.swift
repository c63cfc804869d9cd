/// Lets a call's names use its arguments as a function in another language gets them, and not as a model wrote them.
package struct NameArguments: Sendable, Hashable {
    /// Asks the client for the results of its functions. If it throws, the call is refused.
    package final class Function: Sendable, Hashable {
        package let values: @Sendable (ToolContext) async throws -> [String: JSONValue]

        package init(_ values: @escaping @Sendable (ToolContext) async throws -> [String: JSONValue]) {
            self.values = values
        }

        package static func == (left: Function, right: Function) -> Bool { left === right }

        package func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
    }

    /// Gives further ``values``. It is called once for a call, and the journal keeps its result.
    package var function: Function?
    /// Whether the call is an undo, and has the names of its step.
    package var isOfUndoneStep: Bool = false
    /// The arguments from which the client has computed the others.
    package var asked: JSONValue = .null
    /// Validated arguments, defaults, and the results of the client's functions.
    package var values: [String: JSONValue] = [:]
    /// The arguments that those functions take.
    package var inputs: [String] = []
    /// The `format` of JSON Schema, for arguments that the function gets as an id or a time.
    package var formats: [String: String] = [:]

    package init() {}

    /// - Throws: A refusal if a person has changed an argument whose names only the client could compute.
    func applied(to arguments: JSONValue) throws(ToolError) -> JSONValue {
        guard !values.isEmpty || !formats.isEmpty, var members = arguments.object else { return arguments }
        if let changed = inputs.first(where: { arguments[$0] != asked[$0] }) {
            throw .notMade("a function gives the call's names from \(changed), so that argument cannot be changed")
        }
        for (name, value) in values where arguments[name] == asked[name] { members[name] = value }
        for (name, format) in formats {
            if let text = members[name]?.string { members[name] = .string(Self.canonical(text, as: format)) }
        }
        return .object(members)
    }

    /// The spelling that Python gives the value.
    private static func canonical(_ text: String, as format: String) -> String {
        switch format {
        case "uuid": return text.lowercased()
        case "date-time", "time":
            guard let time = text.wholeMatch(of: /(?:(.{10})[T ])?(\d\d:\d\d)(:\d\d)?(?:\.0+)?(Z|[-+].+)?/)?.output
            else { return text }
            let zone: Substring = time.4 == "Z" ? "+00:00" : time.4 ?? ""
            return "\(time.1.map { "\($0)T" } ?? "")\(time.2)\(time.3 ?? ":00")\(zone)"
        default: return text
        }
    }
}
