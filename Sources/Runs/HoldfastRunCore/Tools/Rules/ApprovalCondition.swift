/// Which calls need a person's permission: all, or those whose arguments fit rules such as `{"minimum": 10000}`.
///
/// The types of arguments may be checked later, or not at all. So a value that a rule cannot judge, such as the text
/// `"20000"` for `minimum`, needs permission. So does a missing one, which gets its value later.
enum ApprovalCondition {
    private static let bounds: [String] = ["minimum", "maximum", "minLength", "maxLength", "minItems", "maxItems"]

    static func approval(_ condition: JSONValue?) throws(ToolRules.Mistake) -> ToolApproval {
        guard let condition else { return .never }
        if let isNeeded = condition.bool { return isNeeded ? .always : .never }
        if condition == "always" || condition == "never" { return condition == "always" ? .always : .never }
        let rule: JSONValue = ["properties": condition]
        try check(rule)
        return ToolApproval { fits($0, rule) }
    }

    /// Refuses words that would be ignored, because their author relies on them.
    private static func check(_ rule: JSONValue) throws(ToolRules.Mistake) {
        guard let members = rule.object else { throw wrong(rule.text) }
        for (word, value) in members {
            if word == "properties", let fields = value.object {
                for field in fields.values { try check(field) }
            } else if !(word == "enum" && value.array != nil), !(bounds.contains(word) && value.double != nil) {
                throw wrong("\(word): \(value.text)")
            }
        }
    }

    private static func wrong(_ text: String) -> ToolRules.Mistake {
        let words: String = bounds.joined(separator: ", ")
        return ToolRules.Mistake(
            description: "approve cannot use \(text); an argument's rule has \(words), enum or properties")
    }

    private static func fits(_ value: JSONValue, _ rule: JSONValue) -> Bool {
        (rule.object ?? [:]).allSatisfy { word, limit in
            let size: Double?
            switch word {
            case "enum" where value == .null: return true
            case "enum":
                return limit.array?.contains { $0 == value || $0.double != nil && $0.double == value.double } == true
            case "properties":
                guard let members = value.object else { return true }
                return (limit.object ?? [:]).allSatisfy { name, rule in members[name].map { fits($0, rule) } ?? true }
            case "minimum", "maximum": size = value.double
            case "minLength", "maxLength": size = value.string.map { Double($0.unicodeScalars.count) }
            default: size = value.array.map { Double($0.count) }
            }
            guard let size, let limit = limit.double else { return true }
            return word.hasPrefix("min") ? size >= limit : size <= limit
        }
    }
}
