/// The message of a failure, divided into what a person reads first and what they may ask for.
package struct FailureText: Sendable, Hashable {
    /// For an exception, its class and its message.
    package let summary: String
    /// See ``RaisedError/places``.
    package let places: [String]
    /// Nil if the summary is the whole message.
    package let traceback: String?

    /// - Parameter raised: Questions and earlier releases lack it. Then only Python's heading tells of a traceback.
    package init(_ message: String, raised: RaisedError? = nil) {
        let lines: [Substring] = message.split(separator: "\n", maxSplits: 1, omittingEmptySubsequences: false)
        places = raised?.places ?? []
        if lines.count == 2, raised != nil || lines[1].contains("Traceback (most recent call last)") {
            (summary, traceback) = (String(lines[0]), String(lines[1]))
        } else {
            (summary, traceback) = (message, nil)
        }
    }

    package init(_ message: String, of entry: RunEntry) {
        self.init(message, raised: RaisedError(entry.details?.type?["cause"]))
    }
}

extension RunEnd {
    package var failure: FailureText { FailureText(reason, raised: raised) }

    /// The part of the reason after its traceback, which a person must not miss.
    package var consequences: [String] {
        let changed: String =
            "The code has a bug or does not fit its journal, so nothing was undone."
            + (mayResume ? " Repair it, then resume the run." : "")
        let left: String = notUndone.dropLast(overwriting.count).joined(separator: ", ")
        let overwritten: String = "Undone after somebody else's write: \(overwriting.joined(separator: ", "))."
        return (isChanged ? [changed] : []) + (left.isEmpty ? [] : ["Not undone: \(left)."])
            + (overwriting.isEmpty ? [] : [overwritten])
    }
}
