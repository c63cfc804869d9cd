import Foundation
import HoldfastAgents

/// The schemas of an OpenAPI document, in the words of agent files. What these words cannot say goes to the model as it
/// is, and the server checks it.
struct OpenAPISchemas {
    typealias Mistake = OpenAPIDocument.Mistake

    let root: JSONValue

    /// Schemas may hold themselves.
    private static let deepest = 16
    /// A short document can stand for a huge schema.
    private static let largest = 20_000
    /// The model needs these to write a value that the server accepts.
    private static let hints: [String] = ["pattern", "exclusiveMinimum", "exclusiveMaximum", "multipleOf"]
    private static let compositions = ["oneOf", "anyOf", "allOf", "not"]

    /// The fields of an object, with schemas as the document has them.
    struct Fields {
        var schemas: [String: JSONValue] = [:]
        var required: Set<String> = []
        /// The names that belong together, if the object has one of several forms.
        var forms: [[String]] = []
    }

    /// - Returns: Nil if the schema is not one of objects.
    func fields(of schema: JSONValue, depth: Int = 0) throws(Mistake) -> Fields? {
        guard depth < Self.deepest else { throw Mistake(message: "its schema holds itself") }
        let schema = try resolved(schema)
        let isObject = schema["type"] == nil || schema["type"] == "object" || schema["properties"] != nil
        let hasParts = Self.compositions.contains { schema[$0] != nil }
        // A part may say only which fields are required.
        guard isObject, depth > 0 || schema["properties"] != nil || hasParts || schema["type"] != nil else {
            return nil
        }
        var fields = Fields()
        for (name, property) in schema["properties"]?.object ?? [:] where !isReadOnly(property) {
            fields.schemas[name] = property
        }
        fields.required = Set((schema["required"]?.array ?? []).compactMap(\.string))
        for part in schema["allOf"]?.array ?? [] {
            guard let part = try self.fields(of: part, depth: depth + 1) else { return nil }
            fields.schemas.merge(part.schemas) { $0 == $1 ? $0 : ["allOf": [$0, $1]] }
            fields.required.formUnion(part.required)
            fields.forms += part.forms
        }
        for word in ["oneOf", "anyOf"] {
            var forms: [Fields] = []
            for part in schema[word]?.array ?? [] where part["type"] != "null" {
                guard let part = try self.fields(of: part, depth: depth + 1) else { return nil }
                forms.append(part)
            }
            guard let first = forms.first else { continue }
            for form in forms { fields.schemas.merge(form.schemas) { $0 == $1 ? $0 : Self.either($0, $1) } }
            fields.required.formUnion(forms.dropFirst().reduce(first.required) { $0.intersection($1.required) })
            if forms.count > 1 { fields.forms += forms.map { $0.required.union($0.schemas.keys).sorted() } }
        }
        if depth == 0 { fields.required.formIntersection(fields.schemas.keys) }
        return fields
    }

    private func isReadOnly(_ property: JSONValue) -> Bool {
        property["readOnly"] == true || (try? resolved(property))?["readOnly"] == true
    }

    /// Whether an object may have fields that the schema does not name.
    static func isOpen(_ schema: JSONValue) -> Bool { schema["additionalProperties"].map { $0 != false } == true }

    /// OpenAPI 3.0 ignores the words beside `$ref`, but many documents have `nullable` there.
    private static func unfolded(_ schema: JSONValue) -> JSONValue {
        guard schema["nullable"] == true, let reference = schema["$ref"] else { return schema }
        return ["nullable": true, "allOf": [["$ref": reference]]]
    }

    private static func either(_ first: JSONValue, _ second: JSONValue) -> JSONValue {
        let known = first.object?.count == 1 ? first["anyOf"]?.array : nil
        return ["anyOf": .array((known ?? [first]) + [second])]
    }

    /// A schema in the words of agent files.
    ///
    /// - Parameter isInURL: A URL cannot say null. In a body, null may clear a field, so it is kept.
    func argument(
        _ schema: JSONValue, isRequired: Bool, description: JSONValue? = nil, isInURL: Bool = false
    ) throws(Mistake) -> JSONValue {
        var budget = Self.largest
        let schema: JSONValue = isInURL ? try withoutNull(try resolved(schema)) : schema
        return try argument(schema, isRequired: isRequired, description: description, trail: [], &budget)
    }

    /// - Parameter trail: The schemas around this one, which may hold themselves.
    private func argument(
        _ schema: JSONValue, isRequired: Bool, description: JSONValue? = nil, trail: [JSONValue], _ budget: inout Int
    ) throws(Mistake) -> JSONValue {
        try Self.spend(&budget)
        let schema = try resolved(Self.unfolded(schema))
        var members: [String: JSONValue] = [:]
        if trail.count < Self.deepest, !trail.contains(schema), Self.isPlain(schema) {
            let words = ["default", "enum", "minimum", "maximum", "minLength", "maxLength", "minItems", "maxItems"]
            members = (schema.object ?? [:]).filter { words.contains($0.key) }
            members["type"] = schema["type"]?[0] ?? schema["type"]
            members["description"] = description ?? schema["description"]
            // The server assumes the default itself. Sent with a PATCH, it would overwrite the present value.
            if !isRequired, let value = members.removeValue(forKey: "default"), value != .null {
                let said: [String?] = [members["description"]?.string, "(default: \(value.text))"]
                members["description"] = .string(said.compactMap(\.self).joined(separator: " "))
            }
            if let items = schema["items"] {
                members["items"] = try argument(items, isRequired: true, trail: trail + [schema], &budget)
            }
            if schema["properties"] != nil, let fields = try fields(of: schema) {
                var properties: [String: JSONValue] = [:]
                for (name, field) in fields.schemas {
                    properties[name] = try argument(
                        field, isRequired: fields.required.contains(name), trail: trail + [schema], &budget)
                }
                members["properties"] = .object(properties)
            }
        } else {
            var whole = try inlined(schema, [], &budget).object ?? [:]
            whole["description"] = description ?? whole["description"]
            members["schema"] = .object(whole)
        }
        if !isRequired { members["optional"] = true }
        return .object(members)
    }

    private static func spend(_ budget: inout Int) throws(Mistake) {
        budget -= 1
        guard budget > 0 else { throw Mistake(message: "its schema stands for more than \(largest) others") }
    }

    private func withoutNull(_ schema: JSONValue) throws(Mistake) -> JSONValue {
        guard var members = schema.object else { return schema }
        members["nullable"] = nil
        if let types = members["type"]?.array { members["type"] = .array(types.filter { $0 != "null" }) }
        let others = (schema["anyOf"] ?? schema["oneOf"])?.array?.filter { $0["type"] != "null" } ?? []
        guard others.count == 1, let other = try resolved(others[0]).object else { return .object(members) }
        let around = members.filter { $0.key != "anyOf" && $0.key != "oneOf" && $0.value != .null }
        return .object(other.merging(around) { _, outer in outer })
    }

    private static func isPlain(_ schema: JSONValue) -> Bool {
        let others = compositions + ["const", "patternProperties", "prefixItems", "if"] + Self.hints
        if schema["format"] != nil, schema["type"] == "string" { return false }
        if others.contains(where: { schema[$0] != nil }) || schema["nullable"] == true { return false }
        if schema["enum"]?.array?.contains(where: { $0.string == nil }) == true { return false }
        let types = (schema["type"]?.array ?? [schema["type"] ?? .null]).compactMap(\.string)
        if isOpen(schema) || schema["properties"] == [:] { return false }
        // Without a type, or without the names of its fields, it may be anything.
        if types.isEmpty { return schema["properties"] != nil || schema["enum"] != nil }
        return types.count == 1 && types != ["null"] && (types != ["object"] || schema["properties"] != nil)
    }

    /// A schema with everything that it refers to. Where it holds itself, any value may stand.
    private func inlined(_ schema: JSONValue, _ trail: [String], _ budget: inout Int) throws(Mistake) -> JSONValue {
        try Self.spend(&budget)
        let schema: JSONValue = Self.unfolded(schema)
        if let reference = schema["$ref"]?.string {
            if trail.contains(reference) { return [:] }
            return try inlined(try target(reference), trail + [reference], &budget)
        }
        guard let members = schema.object else { return schema }
        var whole: [String: JSONValue] = [:]
        for (word, value) in members {
            switch word {
            case "oneOf", "anyOf", "allOf", "prefixItems":
                var parts: [JSONValue] = []
                for part in value.array ?? [] { parts.append(try inlined(part, trail, &budget)) }
                whole[word] = .array(parts)
            case "not", "items", "additionalProperties": whole[word] = try inlined(value, trail, &budget)
            case "properties", "patternProperties":
                var properties: [String: JSONValue] = [:]
                for (name, property) in value.object ?? [:] where !isReadOnly(property) {
                    properties[name] = try inlined(property, trail, &budget)
                }
                whole[word] = .object(properties)
            // OpenAPI's own words, which models do not need.
            case "discriminator", "xml", "example", "examples", "externalDocs", "nullable", "readOnly", "writeOnly":
                break
            default: if !word.hasPrefix("x-") { whole[word] = value }
            }
        }
        // In OpenAPI 3.0 these are true or false; JSON Schema has the bound itself there.
        for (word, bound) in [("exclusiveMinimum", "minimum"), ("exclusiveMaximum", "maximum")] {
            if let isExclusive = whole[word]?.bool {
                let value: JSONValue? = isExclusive ? whole.removeValue(forKey: bound) : .none
                whole[word] = value
            }
        }
        if schema["nullable"] == true {
            guard let type = schema["type"]?.string, Self.compositions.allSatisfy({ schema[$0] == nil }) else {
                return ["anyOf": [.object(whole), ["type": "null"]]]
            }
            whole["type"] = [.string(type), "null"]
            if let values = whole["enum"]?.array, !values.contains(.null) { whole["enum"] = .array(values + [.null]) }
        }
        return .object(whole)
    }

    /// Follows a reference to another part of the document. Other values stay as they are.
    func resolved(_ value: JSONValue) throws(Mistake) -> JSONValue {
        var value = value
        for _ in 0..<Self.deepest {
            guard let reference = value["$ref"]?.string else { return value }
            value = try target(reference)
        }
        throw Mistake(message: "its references lead in a circle")
    }

    private func target(_ reference: String) throws(Mistake) -> JSONValue {
        guard reference.hasPrefix("#/") else { throw Mistake(message: "it refers to another file, \(reference)") }
        var target: JSONValue? = root
        // Bundlers write references such as `#/paths/~1orders~1%7Bid%7D/get/parameters/0`.
        for step in (reference.removingPercentEncoding ?? reference).dropFirst(2).split(separator: "/") {
            let name = String(step).replacing("~1", with: "/").replacing("~0", with: "~")
            target = target?[name] ?? Int(name).flatMap { target?[$0] }
        }
        guard let target else { throw Mistake(message: "it refers to \(reference), which is not there") }
        return target
    }
}
