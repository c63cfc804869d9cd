/// A step that the code has asked for in this execution, and that has no result yet.
struct StepRequest: Sendable {
    /// The code's own number for the request.
    let id: Int64
    let order: StepOrder
    /// The step as the journal records it.
    let call: ToolCall
    let identity: RecordedSteps.Identity
    /// Whether the code has cancelled the step.
    var isWithdrawn = false

    init(id: Int64, order: StepOrder, call: ToolCall) {
        self.id = id
        self.order = order
        self.call = call
        identity = RecordedSteps.Identity(call)
    }

    /// Whether the code has gone on without the step.
    var isAbandoned: Bool { isWithdrawn && !order.isAlwaysAwaited }

    /// The step as an earlier release has recorded it.
    private var earlierCall: ToolCall? {
        guard let form = order.earlierForm else { return nil }
        var earlier = ToolCall(id: call.id, tool: call.tool, arguments: form.arguments.text)
        earlier.identity = form.identity
        return earlier
    }

    /// Takes the recorded step that this request means.
    func take(from steps: inout RecordedSteps) -> RecordedSteps.Step? {
        order.keepsFirstArguments && order.key == nil
            ? steps.take(wait: call) : steps.take(whole: call, or: earlierCall)
    }
}
