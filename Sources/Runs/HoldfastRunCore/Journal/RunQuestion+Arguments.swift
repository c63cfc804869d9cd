extension RunQuestion {
    /// Refuses arguments that the tool would refuse, while the person who wrote them can still correct them.
    package func check(_ verdict: RunDecision.Verdict) throws(RunError) {
        guard case .approve(let edited?) = verdict, let parameters else { return }
        do { _ = try JSONSchema(written: parameters, for: edited).checked(edited) } catch {
            throw .invalid("\(tool) cannot be called so, and the question stays open: \(error)")
        }
    }
}

extension JSONSchema {
    /// Reads what ``json`` writes. Other parts of JSON Schema stay for the tool to check, see ``verbatim(_:)``.
    /// - Parameter value: The value to check. An object that allows any further members gets those that it has.
    fileprivate init(written json: JSONValue, for value: JSONValue?) {
        func bounds(_ low: String, _ high: String) -> ClosedRange<Int> {
            let least: Int = Int(json[low]?.integer ?? 0)
            return least...max(least, Int(json[high]?.integer ?? .max))
        }

        let isOpen: Bool = json["additionalProperties"] != false || json["patternProperties"] != nil
        switch json["type"]?.string {
        case "object" where !isOpen || value != nil:
            let (members, required) = (json["properties"]?.object ?? [:], json["required"]?.array ?? [])
            var properties: [Property] = members.sorted { $0.key < $1.key }.map { name, member in
                let schema: JSONSchema = JSONSchema(written: member, for: value?[name])
                return required.contains(.string(name)) ? .required(name, schema) : .optional(name, schema)
            }
            let others: [String] = isOpen ? (value?.object ?? [:]).keys.filter { members[$0] == nil } : []
            properties += others.map { .optional($0, .verbatim([:])) }
            self = .object(properties)
        case "array":
            self = .array(
                of: JSONSchema(written: json["items"] ?? [:], for: nil), count: bounds("minItems", "maxItems"))
        case "string":
            let choices: [String]? = json["enum"]?.array?.compactMap(\.string)
            self = choices.map { .choice($0) } ?? .string(length: bounds("minLength", "maxLength"))
        case "integer":
            let least: Int64 = json["minimum"]?.integer ?? .min
            self = .integer(least...max(least, json["maximum"]?.integer ?? .max))
        case "number":
            let least: Double = json["minimum"]?.double ?? -.greatestFiniteMagnitude
            self = .number(least...max(least, json["maximum"]?.double ?? .greatestFiniteMagnitude))
        default: self = .verbatim(json)
        }
        defaultValue = json["default"]
    }
}
