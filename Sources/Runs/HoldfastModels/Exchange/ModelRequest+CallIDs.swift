extension ModelRequest {
    /// Renames the calls whose ids have been used in an earlier turn. Kimi numbers its calls anew in each turn, and
    /// many servers refuse such a conversation. Others bind signatures to the ids, so this is done only after a
    /// refusal.
    ///
    /// - Returns: whether the request has changed.
    mutating func renameRepeatedCalls() -> Bool {
        var used: Set<String> = []
        var renamed: [String: String] = [:]
        var number: Int = 0
        let before: [Message] = messages
        for (place, message) in before.enumerated() {
            switch message {
            case .assistant(let text, var calls):
                for index in calls.indices {
                    let old: String = calls[index].id
                    // Kimi needs its own form, such as functions.refund:3.
                    let stem: Substring = old.dropLast(old.reversed().prefix(while: \.isNumber).count)
                    while !used.insert(calls[index].id).inserted {
                        number += 1
                        calls[index].id = stem + String(number)
                    }
                    renamed[old] = calls[index].id
                }
                messages[place] = .assistant(text: text, calls: calls)
            case .tool(let id, let content): messages[place] = .tool(callID: renamed[id] ?? id, content: content)
            default: break
            }
        }
        return messages != before
    }
}
