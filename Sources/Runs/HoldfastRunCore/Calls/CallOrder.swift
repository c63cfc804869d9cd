package import HoldfastRuntime
import HoldfastValues

/// A call that an agent or a workflow wants to be made, with the rules for it.
package struct CallOrder: Sendable {
    package var tool: AnyTool
    /// The arguments with their defaults, unless a person gives others.
    package var arguments: JSONValue
    /// How often an attempt with an unknown outcome is repeated, if the effect allows that.
    package var retry: CallRetry
    /// Why the call cannot be made: its tool does not exist, or its arguments are wrong.
    package var mistake: String?
    /// Whether the order is a question to a person. Then its tool is not called.
    var isQuestion: Bool = false
    /// Set if the order is a pause. Then its tool is not called, and its ``CallSource`` ends it.
    package var pauseEnd: WallTime?
    /// Set if the run is parked during that pause.
    package var outage: StepOrder.Outage?
    /// Set if the order only records this result. Then its tool is not called.
    var value: JSONValue?
    /// Tells the model's answer that asked for the call, if its calls may have different positions.
    package var answer: String?
    /// The tools with `reads` of the model that asks for the call, by their names. Nil if code asks for it.
    package var readers: [String: AnyTool]?
    /// The step that the call undoes.
    package var undoneStep: CallPlace?
    /// See ``StepOrder/heldLocks``.
    var heldLocks: Set<String> = []
    /// Whether the code holds a lock, a transaction or a thread around the call, which a wait would end.
    package var isInsideBlock: Bool = false
    /// See ``StepOrder/blocksCode``.
    package var blocksCode: Bool = false
    /// Gives the attempts the task-local values of the Swift code that has asked for the call.
    package var caller: CallerTask?
    /// Makes the outcome that is recorded.
    var conclude: @Sendable (CallReport) -> CallOutcome

    package init(
        tool: AnyTool, arguments: JSONValue, retry: CallRetry, mistake: String? = nil,
        readers: [String: AnyTool]? = nil, conclude: @escaping @Sendable (CallReport) -> CallOutcome
    ) {
        self.tool = tool
        self.arguments = arguments
        self.retry = retry
        self.mistake = mistake
        self.readers = readers
        self.conclude = conclude
    }

    /// The processes that can repeat strict reads: that of the tool, those of its model's reading tools, and this one.
    package var repeaters: [RepeatedRead.Repeater] {
        [tool.rules.repeater].compactMap(\.self) + (readers ?? [:]).values.compactMap(\.rules.repeater)
            + LocalRepeaters.all
    }

    /// The order with the names that its ``NameArguments/function`` has given.
    package func named(by values: [String: JSONValue]?) -> CallOrder {
        guard let values else { return self }
        var order: CallOrder = self
        order.tool.rules.names.given.values.merge(values) { $1 }
        return order
    }

    /// The refusal for a step that would wait for a lock of its own code.
    package func deadlock(_ context: RunContext) -> String? {
        guard !heldLocks.isEmpty, let names = try? CallNames(tool.rules, arguments, context),
            let name = names.locked.map(\.text).filter(heldLocks.contains).min()
        else { return nil }
        return "it takes the lock \(name) itself, which the code around it holds: remove that lock from the code"
    }
}

/// The result of a call that has ended, before its outcome is recorded.
package enum CallReport: Sendable {
    /// The tool returned this, or the job or run that the call waited for.
    case returned(JSONValue)
    case failed(String)
    /// A person answered a question or denied the call. Nil if the question expired.
    case decided(RunDecision?)
}
