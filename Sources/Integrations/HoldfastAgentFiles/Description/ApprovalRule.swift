import HoldfastAgents

/// A condition on an argument under which a call needs a person's permission.
enum ApprovalRule {
    /// The rule as a schema that exactly these values fit. `{minimum: 10000}` says nothing about the type, and a rule
    /// about one field nothing about the others: both come from the argument.
    /// - Throws: For a rule that would let calls pass which it seems to stop.
    static func schema(_ rule: JSONValue, of argument: JSONValue?) throws(ArgumentSchema.Mistake) -> JSONValue {
        guard let argument else { return rule }
        var members = rule.object ?? ["type": rule]
        let type = argument.string ?? ArgumentSchema.typeName(argument.object ?? [:])
        if let named = members["type"]?.string, named != type, !Set([named, type]).isSubset(of: ["integer", "number"]) {
            throw .init(place: [], message: "the argument has the type \(type), so it is never of the type \(named)")
        }
        if members["items"] != nil {
            throw .init(place: ["items"], message: "a rule cannot look at single elements; use minItems, or 'always'")
        }
        if let choices = argument["enum"]?.array?.compactMap(\.string),
            let stranger = members["enum"]?.array?.compactMap(\.string).first(where: { !choices.contains($0) })
        {
            let advice: String = Spelling.advice(for: stranger, in: choices)
            throw .init(place: ["enum"], message: "the argument is never '\(stranger)'; \(advice)")
        }
        members["type"] = .string(type)
        if type == "array" { members["items"] = anything }
        guard type == "object" else { return .object(members) }
        let known = argument["properties"]?.object ?? [:]
        var fields = known.mapValues { _ in anything }
        for (name, rule) in members["properties"]?.object ?? [:] {
            guard let field = known[name] else {
                let advice = Spelling.advice(for: name, in: known.keys.sorted())
                throw .init(place: ["properties", name], message: "there is no such field; \(advice)")
            }
            do { fields[name] = try schema(rule, of: field) } catch {
                throw .init(place: ["properties", name] + error.place, message: error.message)
            }
        }
        members["properties"] = .object(fields)
        return .object(members)
    }

    /// The rules of a tool without the words that only describe an argument, as ``ToolRules`` reads them.
    static func condition(_ rules: JSONValue) -> JSONValue {
        guard let members = rules.object else { return rules }
        return .object(
            members.mapValues { rule in
                var words: [String: JSONValue] = (rule.object ?? [:]).filter { word, _ in
                    word == "enum" || word.hasPrefix("min") || word.hasPrefix("max")
                }
                words["properties"] = rule["properties"].map(condition)
                return .object(words)
            })
    }

    /// Every value fits.
    private static let anything: JSONValue = ["schema": [:], "optional": true]
}
