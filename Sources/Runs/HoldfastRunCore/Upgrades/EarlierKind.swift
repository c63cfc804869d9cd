/// Guesses what earlier releases did not record. No other code may guess these facts.
enum EarlierKind {
    private static let checkpointingFramework: String = "LangGraph"

    /// The kind of a run that has made progress.
    static func guess(_ entries: [RunEntry]) -> RunKind {
        var kind: RunKind = RunKind(.replayed, revision: 0)
        var hasRequests: Bool = false
        var hasToolCalls: Bool = false
        for entry in entries {
            switch entry.event {
            case .created(let request):
                // An adapter's stored call names its framework. A run that was started by its name has none.
                let call: JSONValue? = request.settings["client"]?.string.flatMap { try? JSONValue(text: $0) }
                kind.framework = call?["framework"]?.string
            case .answered: return RunKind(.agent, revision: 0)
            case .planned(let steps): hasRequests = hasRequests || steps.contains { role(of: $0) == .request }
            case .ended(_, .succeeded(let result), _): hasToolCalls = hasToolCalls || result["$returned"] != nil
            default: break
            }
        }
        // Only LangGraph's adapter calls tools without recording its model's answers as steps.
        if kind.framework == checkpointingFramework || hasToolCalls && !hasRequests { kind.form = .checkpointed }
        return kind
    }

    /// The kind of a run that a worker has only begun. The first worker of an agent records its opening messages.
    static func guess(ofBegun entries: [RunEntry]) -> RunKind? {
        for case .begun(_, let opening) in entries.lazy.map(\.event) {
            return RunKind(opening == nil ? .replayed : .agent, revision: 0)
        }
        return nil
    }

    /// Up to 0.4.0, only the id showed that a page had started a run.
    static func isOfPage(_ run: String) -> Bool { run.hasPrefix("hf-page-") }

    static func role(of step: ToolCall) -> StepRole? {
        guard step.arguments == "{}" else { return nil }
        if step.tool == "model" { return .request }
        return step.tool.hasPrefix("session.") || step.tool.contains("_toolset__") ? .bookkeeping : nil
    }
}
