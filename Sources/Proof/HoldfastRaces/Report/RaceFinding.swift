/// An interleaving that has ended in a wrong state, or has not ended.
public struct RaceFinding: Sendable, Encodable {
    /// Later releases may add cases, so switch with a default.
    public enum Kind: String, Sendable, Encodable {
        case race
        /// The state is wrong after a lease has expired while its holder stood still.
        case expiry
        /// The callers did not end within the timeout. That leaves the search without a verdict.
        case stuck
    }

    /// One row of the story.
    public struct Line: Sendable, Hashable, Encodable {
        /// "a" or "b".
        public let caller: String
        /// A command with its parameters, or a remark in parentheses.
        public let text: String
        public var answer: String?
        /// The line of Python that has sent the command.
        public var source: String?
    }

    public let kind: Kind
    /// The value of ``RaceOptions/only`` that repeats this run.
    public let interleaving: String
    public let isAccepted: Bool
    public let story: [Line]
    /// The states of the serial orders that could explain the run. It is empty if `observe` only asserts a rule.
    public let expected: [String]
    /// The state, or the error of `observe`; nil if the callers did not end.
    public let found: String?

    init(_ run: RunRecord, of plan: Interleaving, _ baseline: Baseline, acceptsExpiry: Bool) {
        kind = run.state == nil ? .stuck : plan.expires ? .expiry : .race
        interleaving = plan.name
        isAccepted = kind == .expiry && acceptsExpiry
        story = RaceStory.lines(of: run.events)
        expected = baseline.explanations(of: run).compactMap { order, state in
            state.map { "\($0.shortened(to: 1000))  (\(order.title))" }
        }
        found = run.state.map { ($0.error ?? $0.value ?? "nothing").shortened(to: 1000) }
    }

    var headline: String {
        switch kind {
        case .race: "Race: the callers end in a state that they cannot reach one after the other."
        case .expiry: "Expired lease: a caller that outlasts its lease leaves a wrong state."
        case .stuck: "No verdict: the callers did not end within the timeout."
        }
    }

    func advice(_ spelling: OptionSpelling) -> [String] {
        let replay: String = "Replay it with \(spelling.only(interleaving))."
        return switch kind {
        case .race: [replay]
        case .stuck:
            ["Each may wait for a lock that the other holds. If they are only slow, raise the timeout.", replay]
        case .expiry:
            [
                "Any pause can outlast a lease. Let the write itself check a fencing token or a version.",
                "To live with this risk, pass \(spelling.acceptExpiry).", replay,
            ]
        }
    }
}
