/// The verdict of one checker, or of all checkers together.
package enum Verdict: String, Sendable, Hashable, Codable {
    case valid
    case invalid
    /// The checker could not decide within its budget, or had too little data. This never counts as valid.
    case unknown

    /// Combines two verdicts. One violation makes the result invalid; otherwise one unknown makes it unknown.
    package func and(_ other: Verdict) -> Verdict {
        if self == .invalid || other == .invalid { return .invalid }
        return self == .unknown || other == .unknown ? .unknown : .valid
    }

    /// The exit status, as in Jepsen's command line: 0, 1 or 2.
    package var exitStatus: Int32 {
        switch self {
        case .valid: 0
        case .invalid: 1
        case .unknown: 2
        }
    }
}

extension Sequence<Verdict> {
    /// All verdicts combined; valid if there is none.
    package var combined: Verdict { reduce(.valid) { $0.and($1) } }
}
