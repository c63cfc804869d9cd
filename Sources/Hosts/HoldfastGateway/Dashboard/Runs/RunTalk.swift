import HoldfastAgents

/// What was said in a run: by people, by the model, and by tools.
struct RunTalk: Sendable {
    struct Line: Sendable, Hashable {
        var who: String
        var text: String
    }

    private(set) var lines: [Line] = []

    /// - Parameter place: The call that the reader wants to understand. What was said later is left out.
    init(_ entries: [RunEntry], before place: CallPlace? = nil) {
        var calls: [ToolCall] = []
        var turns: FrameworkTurns = FrameworkTurns()
        for entry in entries {
            turns.apply(entry)
            switch entry.event {
            case .created(let request): add("Task", FrameworkValues.task(request.input))
            case .answered(let response, _):
                add("Agent", response.text ?? "")
                calls = response.calls
            case .reported(let report): add("Agent", turns.turn(reported: report.response)?.text ?? "")
            case .planned(let steps): calls = steps
            case .joined(let steps, _): calls += steps
            case .said(let text, let by): add(by.isEmpty ? "A person" : by, text)
            case .ended(let ended, let outcome, _):
                guard calls.indices.contains(ended.index) else { continue }
                let call: ToolCall = calls[ended.index]
                switch outcome {
                case .succeeded(let value):
                    if let response = turns.turn(of: call, result: value) {
                        add("Agent", response.text ?? "")
                    } else if turns.role(of: call) != .bookkeeping {
                        add("Result of \(call.tool)", (FrameworkValues.toolResult(value) ?? value).plain)
                    }
                case .failed(let text), .unknown(let text): add("Failure of \(call.tool)", FailureText(text).summary)
                }
            case .asked(let asked, _) where asked == place: return
            default: break
            }
        }
    }

    private mutating func add(_ who: String, _ text: String) {
        if !text.isEmpty { lines.append(Line(who: who, text: text)) }
    }

    /// The task and the last lines.
    func last(_ count: Int) -> [Line] {
        lines.count <= count ? lines : lines.prefix(1) + lines.suffix(count - 1)
    }
}
