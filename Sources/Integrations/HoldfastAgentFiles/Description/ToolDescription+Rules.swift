import HoldfastAgents

/// A rule of a file that a set of tools gives for each tool by its name, and a single tool for itself.
extension ToolDescription {
    /// The description of one tool of this set.
    func narrowed(to names: String...) -> ToolDescription {
        func own(_ rule: JSONValue?) -> JSONValue? { names.lazy.compactMap { rule?[$0] }.first }
        var tool: ToolDescription = self
        (tool.reads, tool.writes, tool.recheck) = (own(reads), own(writes), own(recheck))
        tool.commutative = own(commutative)
        return tool
    }

    /// The tools that the rules of this set name.
    var ruledNames: [String] {
        let names: [String] = [reads, writes, recheck, commutative].flatMap { ($0?.object ?? [:]).keys }
        return (names + (lookUps ?? [:]).keys).sorted()
    }

    /// The templates of `lock`, `reads` and `writes`, each with its field.
    var nameTemplates: [(field: String, text: String)] {
        func texts(_ rule: JSONValue?) -> [String] {
            rule?.object.map { $0.values.flatMap(texts).sorted() } ?? (rule?.array ?? []).compactMap(\.string)
        }
        return (lock ?? []).map { ("lock", $0) } + texts(reads).map { ("reads", $0) }
            + texts(writes).map { ("writes", $0) }
    }

    /// - Parameter listed: The effect of a tool that a server has listed.
    func rules(effect listed: ToolEffect? = nil) throws(ToolRules.Mistake) -> ToolRules {
        func seconds(_ span: Span?) -> JSONValue? { span.map { .number($0.duration / .seconds(1)) } }
        var fields: [String: JSONValue] = [:]
        if listed == nil { fields["effect"] = (effect ?? (agent == nil ? nil : "unprotected")).map { .string($0) } }
        (fields["on_unknown"], fields["on_repeat"]) = (onUnknown.map { .string($0) }, onRepeat.map { .string($0) })
        (fields["reads"], fields["writes"], fields["recheck"]) = (reads, writes, recheck)
        fields["commutative"] = commutative
        // In a set, these are for the tools with an effect.
        if listed != .pure { fields["locks"] = lock.map { .array($0.map { .string($0) }) } }
        if listed == nil || listed != .pure && (writes != nil || lock != nil) && commutative != true {
            fields["must_read"] = mustRead.map { .bool($0) }
        }
        (fields["turn"], fields["key_lifetime"]) = (seconds(turn), seconds(keyLifetime))
        fields["attempts"] = attempts.map { .integer(Int64($0)) }
        if let retry {
            var words: [String: JSONValue] = [:]
            (words["first_pause"], words["longest_pause"]) = (seconds(retry.firstPause), seconds(retry.longestPause))
            (words["factor"], words["total_time"]) = (retry.factor.map { .number($0) }, seconds(retry.totalTime))
            fields["retry"] = .object(words)
        }
        fields["approve"] = approve?.array == nil ? approve.map(ApprovalRule.condition) : nil
        fields["approve_within"] = seconds(approveWithin)
        return try ToolRules(.object(fields), effect: listed)
    }
}
