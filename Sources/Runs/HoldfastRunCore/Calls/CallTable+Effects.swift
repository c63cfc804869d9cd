/// The report of a run that has not completed, for the run that started it.
package struct RunEffects: Sendable, Hashable {
    /// The calls that have taken effect, in words.
    package var done: [String] = []
    /// The calls that may have taken effect.
    package var uncertain: [String] = []

    package init(done: [String] = [], uncertain: [String] = []) {
        self.done = done
        self.uncertain = uncertain
    }

    /// The most calls that a list names.
    private static let longestList: Int = 20

    static func cut(_ calls: [String]) -> [String] {
        calls.count > longestList ? calls.prefix(longestList) + ["and \(calls.count - longestList) more"] : calls
    }
}

/// A summary of a run's calls, for people, models and other runs.
extension CallTable {
    /// The places with an open question to a person.
    package var openQuestions: [CallPlace] {
        current.enumerated().compactMap { index, call in if case .asking = call.stage { place(index) } else { nil } }
    }

    /// The approvals whose calls have not begun since, in words.
    package var unusedApprovals: [String] {
        current.enumerated().compactMap { index, call in
            guard case .decided(let decision) = call.stage, case .approve = decision.verdict else { return nil }
            return "the approval of \(call.wanted.tool) (\(place(index)))"
        }
    }
}

extension CallTable.Call {
    /// The text that a model reads in place of a result that it will not get.
    /// - Parameter call: Nil for a call of an answer that was not accepted.
    static func missingResult(of call: Self?) -> String {
        if call?.attempts.count ?? 0 == 0 { return "The call was not made: the run ended before it began." }
        return "The call may have taken effect: the run ended before its result was known."
    }

    /// The text that a model reads before the result, if the call was not made or settled in the usual way.
    var remark: String? {
        var remarks: [String] = []
        if attempts.count > 0, let edited = approval.edited {
            remarks.append("A person changed the arguments of this call to \(edited.text).")
        }
        if attempts.lookUp.isFound {
            remarks.append("The answer to this call was lost. A look-up found that it took effect, with this result:")
        } else if attempts.series.absences > 0 {
            remarks.append("This call was made again, after a look-up had shown that an earlier try had no effect.")
        }
        return remarks.isEmpty ? nil : remarks.joined(separator: "\n")
    }
}

extension String {
    /// The beginning of a text in quotes.
    package var excerpt: String { JSONValue.string(count > 200 ? prefix(200) + "…" : self).text }
}
