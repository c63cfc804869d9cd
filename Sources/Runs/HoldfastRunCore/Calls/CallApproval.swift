/// What people have decided about one call.
package struct CallApproval: Sendable, Hashable {
    enum Verdict: Sendable, Hashable {
        case none
        case approved
        /// A person has denied the call, or its repetition.
        case declined
        /// The call has failed after its approval, and was opened again. It is still owed, but needs a new approval.
        case lapsed(failure: String)
    }

    var verdict: Verdict = .none
    /// The arguments that a person gave instead, for all attempts.
    package internal(set) var edited: JSONValue?
    /// The ``ControlQuestion/waives`` of the questions that a person has approved.
    var waived: Set<String> = []
    var rows: RowCounts?

    package var isGiven: Bool { verdict == .approved }
    var isDeclined: Bool { verdict == .declined }
}
