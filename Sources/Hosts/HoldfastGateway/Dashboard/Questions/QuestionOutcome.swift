import HoldfastAgents
import HoldfastRuntime

/// The outcome of a question that is no longer open.
enum QuestionOutcome: Sendable {
    case decided(RunDecision, at: WallTime)
    /// It has expired, or its run has ended.
    case closed

    /// Nil while the question is open.
    /// - Parameter later: The entries of the run's journal after the question.
    init?(of place: CallPlace, in later: some Sequence<RunEntry>) {
        for entry in later {
            switch entry.event {
            case .decided(place, let decision): self = .decided(decision, at: entry.at)
            case .ended(place, _, _), .asked(place, _), .finished: self = .closed
            default: continue
            }
            return
        }
        return nil
    }

    var markup: Markup {
        let text: Markup =
            switch self {
            case .decided(let decision, let time): Self.markup(decision, isFinal: true, at: time)
            case .closed: "<p>\(Tone.none.mark("Closed without an answer")): it has expired, or the run has ended.</p>"
            }
        return "<div class=\"verdict final\" role=\"status\">\(text)</div>"
    }

    /// - Parameter isFinal: False for the vote of a person who waits for another one.
    static func markup(_ decision: RunDecision, isFinal: Bool, at time: WallTime? = nil) -> Markup {
        let (tone, word, detail): (Tone, String, Markup) =
            switch decision.verdict {
            case .approve(nil): (.good, "Approved", "")
            case .approve(let arguments?): (.good, "Approved with other arguments", .exact(arguments))
            case .deny: (.bad, "Denied", "")
            case .settle(let result): (.good, "Reported as done", .when(result != .null, .exact(result)))
            }
        var reason: Markup = ""
        if case .deny(let text) = decision.verdict, !text.isEmpty { reason = ": \(text)" }
        let rest: Markup = isFinal ? time.map { ", \(.date($0))" } ?? "" : ". Another person must agree."
        return """
            <p>\((isFinal ? tone : .wait).mark(word)) \
            by <strong>\(decision.by.isEmpty ? "a person" : decision.by)</strong>\(rest)\(reason)</p>
            <div>\(detail)</div>
            """
    }
}
