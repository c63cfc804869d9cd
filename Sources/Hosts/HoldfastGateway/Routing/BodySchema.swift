import HTTPTypes
import HoldfastAgents

/// What a JSON body must look like.
struct BodySchema: Sendable {
    /// A member that `JSONSchema` cannot describe, because it may hold any JSON.
    struct Free: Sendable {
        enum Kind: String, Sendable { case object, array, any }
        var name: String
        var kind: Kind
        var description: String
    }

    var properties: [JSONSchema.Property]
    var free: [Free] = []

    /// Whether a request may have no body.
    var isOptional: Bool { !properties.contains(where: \.isRequired) }

    /// Whether files in Base64 may make the body as long as a document.
    var takesAttachments: Bool { properties.contains { $0.name == "attachments" } }

    /// - Returns: the value, with defaults filled in.
    func checked(_ value: JSONValue) throws(Refusal) -> JSONValue {
        var members = value.object ?? [:]
        let known = properties.map(\.name) + free.map(\.name)
        if let unknown = members.keys.sorted().first(where: { !known.contains($0) }) {
            throw Refusal(
                .unprocessableContent, "invalid",
                "body.\(unknown.prefix(64)): is unknown; allowed: \(known.joined(separator: ", "))")
        }
        var kept: [String: JSONValue] = [:]
        for member in free {
            guard let value = members.removeValue(forKey: member.name), value != .null else { continue }
            if member.kind == .object && value.object == nil || member.kind == .array && value.array == nil {
                throw Refusal(.unprocessableContent, "invalid", "body.\(member.name): must be an \(member.kind)")
            }
            kept[member.name] = value
        }
        let rest = value.object == nil ? value : .object(members)
        do {
            let checked = try JSONSchema.object(properties).checked(rest, path: "body")
            return .object((checked.object ?? [:]).merging(kept) { _, free in free })
        } catch { throw Refusal(.unprocessableContent, "invalid", error.description) }
    }

    /// In JSON Schema.
    var json: JSONValue {
        var members = JSONSchema.object(properties).json.object ?? [:]
        var described = members["properties"]?.object ?? [:]
        for property in properties where !property.isRequired {
            // Null is the same as nothing.
            guard var schema = described[property.name]?.object else { continue }
            if let type = schema["type"] { schema["type"] = [type, "null"] }
            if let choices = schema["enum"]?.array { schema["enum"] = .array(choices + [.null]) }
            described[property.name] = .object(schema)
        }
        for member in free {
            var schema: [String: JSONValue] = ["description": .string(member.description)]
            if member.kind != .any { schema["type"] = .array([.string(member.kind.rawValue), "null"]) }
            if member.kind == .array { schema["items"] = [:] }
            described[member.name] = .object(schema)
        }
        members["properties"] = .object(described)
        return .object(members)
    }
}
