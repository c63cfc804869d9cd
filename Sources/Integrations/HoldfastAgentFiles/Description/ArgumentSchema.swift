import HoldfastAgents

/// Reads how a file describes arguments.
enum ArgumentSchema {
    struct Mistake: Error, Sendable {
        /// Below the place that was read, such as `items.type`.
        var place: [String]
        var message: String
    }

    static func object(_ arguments: [String: JSONValue], layout: JSONLayout?) throws(Mistake) -> JSONSchema {
        try object(arguments).ordered(by: JSONWriter(layout ?? JSONLayout()))
    }

    private static func object(_ arguments: [String: JSONValue]) throws(Mistake) -> JSONSchema {
        var properties: [JSONSchema.Property] = []
        for (name, value) in arguments.sorted(by: { $0.key < $1.key }) {
            let schema: JSONSchema
            do { schema = try read(value) } catch { throw Mistake(place: [name] + error.place, message: error.message) }
            let isOptional = value["optional"]?.bool == true || schema.defaultValue != nil
            properties.append(isOptional ? .optional(name, schema) : .required(name, schema))
        }
        return .object(properties)
    }

    /// - Parameter value: The name of a type, or a mapping with the words of JSON Schema.
    static func read(_ value: JSONValue) throws(Mistake) -> JSONSchema {
        guard let members = value.object else {
            guard let type = value.string else { throw Mistake(place: [], message: "the name of a type is expected") }
            return try read(["type": .string(type)])
        }
        // This schema is from an OpenAPI document. The server checks the arguments.
        if let whole = members["schema"] { return .verbatim(whole) }
        var schema = JSONSchema(try shape(members))
        schema.description = members["description"]?.string
        schema.defaultValue = members["default"]
        return schema
    }

    static func typeName(_ members: [String: JSONValue]) -> String {
        members["type"]?.string ?? (members["properties"] == nil ? "string" : "object")
    }

    /// The words that restrict the values of each type.
    private static let restrictions: [String: [String]] = [
        "string": ["enum", "minLength", "maxLength"], "integer": ["minimum", "maximum"],
        "number": ["minimum", "maximum"], "array": ["items", "minItems", "maxItems"], "object": ["properties"],
    ]

    /// Refuses words that `read` would ignore, at any depth. Their author relies on a limit that is not there.
    static func checkWords(_ value: JSONValue, at place: [String] = []) throws(Mistake) {
        guard let members = value.object, members["schema"] == nil else { return }
        let type = typeName(members)
        let known = ["type", "description", "optional", "default"] + (restrictions[type] ?? [])
        if let word = members.keys.sorted().first(where: { !known.contains($0) }) {
            let owners = restrictions.filter { $0.value.contains(word) }.keys.sorted().joined(separator: " or ")
            throw Mistake(
                place: place + [word], message: "this is for the type \(owners), and the type here is \(type)")
        }
        if members["enum"] == [] {
            throw Mistake(place: place + ["enum"], message: "a list of at least one text is expected")
        }
        if let items = members["items"] { try checkWords(items, at: place + ["items"]) }
        for (name, field) in (members["properties"]?.object ?? [:]).sorted(by: { $0.key < $1.key }) {
            try checkWords(field, at: place + ["properties", name])
        }
    }

    /// Refuses a default that its own description would refuse.
    static func checkDefaults(_ schema: JSONSchema, isDeep: Bool, at place: [String] = []) throws(Mistake) {
        if let value = schema.defaultValue {
            do { _ = try schema.checked(value, path: "the default") } catch {
                throw Mistake(place: place + ["default"], message: "\(error)")
            }
        }
        guard isDeep else { return }
        if case .array(let element, _) = schema.shape {
            try checkDefaults(element, isDeep: true, at: place + ["items"])
        }
        guard case .object(let fields) = schema.shape else { return }
        for field in fields { try checkDefaults(field.schema, isDeep: true, at: place + ["properties", field.name]) }
    }

    private static func shape(_ members: [String: JSONValue]) throws(Mistake) -> JSONSchema.Shape {
        let type = typeName(members)
        switch type {
        case "string":
            if let choices = members["enum"]?.array { return .choice(choices.map { $0.string ?? $0.text }) }
            return .string(length: try count(members, "minLength", "maxLength"))
        case "integer":
            let least = (members["minimum"]?.double).map { Int64(clamping: $0.rounded(.up)) }
            let most = (members["maximum"]?.double).map { Int64(clamping: $0.rounded(.down)) }
            return .integer(try range(least ?? Int64.min, most ?? Int64.max))
        case "number":
            let all = JSONSchema.anyNumber
            return .number(
                try range(
                    members["minimum"]?.double ?? all.lowerBound, members["maximum"]?.double ?? all.upperBound))
        case "boolean": return .boolean
        case "array":
            let element: JSONSchema
            do { element = try read(members["items"] ?? "string") } catch {
                throw Mistake(place: ["items"] + error.place, message: error.message)
            }
            return .array(of: element, count: try count(members, "minItems", "maxItems"))
        case "object":
            do { return try object(members["properties"]?.object ?? [:]).shape } catch {
                throw Mistake(place: ["properties"] + error.place, message: error.message)
            }
        default:
            throw Mistake(
                place: members["type"] == nil ? [] : ["type"],
                message: "'\(type)' is not a type; \(Spelling.advice(for: type, in: ToolFormat.types))")
        }
    }

    private static func count(
        _ members: [String: JSONValue], _ least: String, _ most: String
    ) throws(Mistake) -> ClosedRange<Int> {
        let (least, most) = (members[least]?.integer ?? 0, members[most]?.integer ?? Int64(Int.max))
        return try range(Int(max(0, least)), Int(most))
    }

    private static func range<Bound: Comparable>(_ least: Bound, _ most: Bound) throws(Mistake) -> ClosedRange<Bound> {
        guard least <= most else { throw Mistake(place: [], message: "its least value is above its greatest") }
        return least...most
    }
}

extension Int64 {
    fileprivate init(clamping number: Double) {
        self = Int64(exactly: number) ?? (number > 0 ? .max : .min)
    }
}
