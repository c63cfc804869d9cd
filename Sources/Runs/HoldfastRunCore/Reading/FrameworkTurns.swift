/// Finds the turns of a framework's model in the journal of a workflow, each of them once.
///
/// An adapter may record a request as a step, and then reports its answer. Earlier releases have only the step.
package struct FrameworkTurns: Sendable {
    /// The turns that were found in steps, and whose reports have not come yet.
    private var unreported: Int = 0
    private var hasRoles: Bool = false

    package private(set) var count: Int = 0
    package private(set) var calls: Int = 0
    package private(set) var usage: TokenUsage = TokenUsage()

    package init() {}

    /// Takes each entry of the journal, before any question about it.
    package mutating func apply(_ entry: RunEntry) {
        if let kind = entry.runKind { hasRoles = !ReplayRules(kind: kind).lacksRoles }
    }

    package func role(of step: ToolCall) -> StepRole? { hasRoles ? step.role : EarlierKind.role(of: step) }

    /// Whether a patch marks a change of an adapter. Every new run has these, and the user knows nothing of them.
    package static func isOwnPatch(_ name: String) -> Bool { name.hasPrefix("holdfast: ") }

    /// - Returns: nil if the step is no request to a model.
    package mutating func turn(of call: ToolCall, result: JSONValue) -> ModelResponse? {
        guard role(of: call) == .request, let response = FrameworkValues.response(result) else { return nil }
        unreported += 1
        return counted(response)
    }

    /// - Returns: nil if the turn was already found in a step.
    package mutating func turn(reported response: ModelResponse) -> ModelResponse? {
        guard unreported > 0 else { return counted(response) }
        unreported -= 1
        return nil
    }

    private mutating func counted(_ response: ModelResponse) -> ModelResponse {
        count += 1
        calls += response.calls.count
        usage += response.usage
        return response
    }
}
