import HoldfastRuntime

/// The steps of a workflow's run, computed from the events of its journal.
package struct StepState: Sendable {
    package enum Stage: Sendable, Hashable {
        /// The step may begin.
        case ready(attempt: Int)
        case asking(RunQuestion, attempt: Int)
        /// A person has answered, and nothing has followed from it yet.
        case decided(RunDecision, RunQuestion, attempt: Int)
        /// The step has begun, and no outcome is recorded.
        case begun(attempt: Int)
        case deferred(ToolWait, attempt: Int)
        /// The step may or may not have taken effect, which had ended the run. A person must decide.
        case doubtful(String, attempt: Int)
        case ended(CallOutcome)
    }

    package struct Call: Sendable, Hashable {
        package let wanted: ToolCall
        package var stage = Stage.ready(attempt: 1)
        /// The arguments that a person gave instead.
        var edited: JSONValue?

        package var outcome: CallOutcome? { if case .ended(let outcome) = stage { outcome } else { nil } }
    }

    private(set) var request: RunRequest?
    /// The steps in their order. Steps that run at the same time have one position.
    package private(set) var steps: [[Call]] = []
    private(set) var doubts: CallDoubts = CallDoubts()
    private(set) var cancellation: String?
    private(set) var end: RunEnd?
    /// The tokens of the runs that steps have started.
    private(set) var usage = TokenUsage()

    package init() {}

    mutating func apply(_ event: RunEvent) {
        doubts.apply(event)
        switch event {
        case .created(let request):
            self.request = request
            steps = request.steps ?? []
        case .planned(let wanted): steps.append(wanted.map { Call(wanted: $0) })
        case .called(let place, let attempt): set(place, .begun(attempt: attempt))
        case .deferred(let place, let wait, let attempt): set(place, .deferred(wait, attempt: attempt))
        case .ended(let place, let outcome, let spent):
            usage += spent
            set(place, .ended(outcome))
        case .asked(let place, let question): set(place, .asking(question, attempt: attempt(at: place)))
        case .decided(let place, let decision): decide(place, decision)
        case .cancelled(let reason, _): cancellation = reason
        case .finished(let end): self.end = end
        case .reopened: reopen()
        case .begun, .answered, .said, .waiting, .forgot, .shortened: break
        }
    }

    subscript(place: CallPlace) -> Call? {
        steps.indices.contains(place.step - 1) && steps[place.step - 1].indices.contains(place.index)
            ? steps[place.step - 1][place.index] : nil
    }

    /// The places with an open question to a person.
    var openQuestions: [CallPlace] {
        places.filter { if case .asking = self[$0]?.stage { true } else { false } }
    }

    /// The reasons why the run waits when no step can begin.
    var wait: OpenWaits {
        var waits = OpenWaits()
        for place in places {
            switch self[place]?.stage {
            case .asking(let question, _): waits.add(question, at: place)
            case .deferred(let wait, _): waits.add(wait, at: place)
            case .ready, .begun, .decided, .doubtful, .ended, nil: break
            }
        }
        return waits
    }

    /// The places of the last position, the only one that can be unfinished.
    private var places: [CallPlace] {
        (steps.last?.indices ?? 0..<0).map { CallPlace(step: steps.count, index: $0) }
    }

    private func attempt(at place: CallPlace) -> Int {
        switch self[place]?.stage {
        case .ready(let attempt): attempt - 1
        case .begun(let attempt), .deferred(_, let attempt), .asking(_, let attempt), .decided(_, _, let attempt),
            .doubtful(_, let attempt):
            attempt
        case .ended, nil: 0
        }
    }

    private mutating func decide(_ place: CallPlace, _ decision: RunDecision) {
        guard case .asking(let question, let attempt) = self[place]?.stage else { return }
        set(place, .decided(decision, question, attempt: attempt))
        if case .approve(let arguments?) = decision.verdict { steps[place.step - 1][place.index].edited = arguments }
    }

    private mutating func set(_ place: CallPlace, _ stage: Stage) {
        guard let call = self[place], call.outcome == nil else { return }
        steps[place.step - 1][place.index].stage = stage
    }

    /// Lets the steps that ended the run begin again, under the same keys.
    private mutating func reopen() {
        (cancellation, end) = (nil, nil)
        for place in places {
            switch self[place]?.stage {
            case .ended(.failed):
                steps[place.step - 1][place.index].stage = .ready(attempt: 2)
                // A person is asked anew, and about the arguments of the workflow.
                steps[place.step - 1][place.index].edited = nil
            case .ended(.unknown(let message)):
                steps[place.step - 1][place.index].stage = .doubtful(message, attempt: 1)
            case .asking: steps[place.step - 1][place.index].stage = .ready(attempt: 1)
            default: break
            }
        }
    }
}
