package import HoldfastRuntime

/// The end of a step.
package struct StepResult: Sendable {
    package let outcome: CallOutcome
    package let details: CallDetails
    /// Set if the step was not made because it would have rested on a stale read.
    package let conflict: Conflict?
    /// Whether the step has ended without an effect after the code had cancelled it.
    package let isDropped: Bool
    /// See ``CodeTurn/entry``.
    package var entry: Int?

    /// Nil if the call has not ended.
    package init?(_ call: CallTable.Call) {
        guard let outcome = call.outcome else { return nil }
        (self.outcome, details, conflict) = (outcome, call.details, call.refusal)
        isDropped = call.isDropped
    }
}

/// A step that a workflow asks for.
package struct StepOrder: Sendable {
    /// Makes the result that is recorded. If it throws, the step has failed.
    package typealias Conclusion = @Sendable (CallReport) throws -> JSONValue

    package enum ClosureInput: Sendable {
        case arguments
        /// The journal does not see them, so a replay knows the step only by its name.
        case captures
    }

    package struct Outage: Sendable {
        /// The error, for people.
        let reason: String
        /// See ``Parking/cause``.
        let cause: String

        package init(reason: String, cause: String) {
            self.reason = reason
            self.cause = cause
        }
    }

    /// Stands in the place of the key of a step that is known by its name alone, because its arguments change.
    package static let anyArguments: String = "*"

    private static let largestResult: Int = 64 << 20

    package var tool: AnyTool
    package var arguments: JSONValue
    package var retry: CallRetry
    /// Whether the step is a question to a person. Then its tool is not called.
    package var isQuestion = false
    /// Set if the step only waits for so long. Then its tool is not called, and its argument is the end of the wait.
    package var pause: Duration?
    /// Set for a pause between two requests to a model that is away.
    package var outage: Outage?
    /// If there are any, the step waits for an event with one of these names. Then ``pause`` is its timeout.
    package var awaitedEvents: [String] = []
    /// Set if the step only records this result. Then its tool is not called.
    var value: JSONValue?
    /// See the marks of ``ToolCall`` with these names.
    var leavesReplyToCode: Bool = false
    var publishedName: String?
    var repliedRequest: String?
    package var refusesData: Bool = false
    /// Whether an earlier execution decides the arguments. Otherwise other arguments are a change of the workflow.
    package var keepsFirstArguments = false
    package var conclude: Conclusion
    /// Tells the step from others of its name, for code that asks for its steps in any order.
    package var key: String?
    /// Stands for the arguments when a later execution looks for this step, if the client has something better.
    package var identity: String?
    /// The form in which earlier code has recorded this step. A replay accepts it too.
    package var earlierForm: (arguments: JSONValue, identity: String?)?
    /// How Swift code has given a closure its values. Nil for all other steps.
    package var closureInput: ClosureInput?
    /// See ``CallOrder/answer``.
    package var answer: String?
    package var answerPlace: AnswerPlace?
    /// Nil stands for the run's own code.
    package var author: Author?
    /// See ``CallOrder/readers``.
    package var readers: [String: AnyTool]?
    /// Makes the step that undoes this one, from its result.
    package var undo: (@Sendable (JSONValue) -> StepOrder)?
    /// Lets a client find the function of the undo by its name, if its code no longer asks for this step.
    package var undoReference: JSONValue?
    package var role: StepRole?
    /// Set for a request to a model, if the journal has a conversation of its agent with another prompt.
    package var promptChange: PromptChange?
    /// The names of the locks that the code holds while it asks for the step.
    package var heldLocks: Set<String> = []
    /// Whether the code waits for the step on the thread of its event loop, so that no other attempt gets on.
    package var blocksCode: Bool = false
    /// Whether the step starts a run, and its attempts execute that run.
    package var executesChild: Bool = false
    /// Executes such a child once more, so that it undoes its steps. The context is that of the step.
    package var continueChild: (@Sendable (ToolContext) async -> Void)?
    /// Whether Swift code holds a lock of this process around the step.
    package var isInsideLock: Bool = false
    /// Whether the code gets the step's end as a result even after it has cancelled the step.
    package var isAlwaysAwaited: Bool = false
    /// See ``CallOrder/caller``.
    package var caller: CallerTask?

    /// Whether the step only waits or records a value, so that its tool is never called.
    package var isPassive: Bool { isQuestion || pause != nil || !awaitedEvents.isEmpty || value != nil }

    package init(
        _ tool: AnyTool, _ arguments: JSONValue = .object([:]), retry: CallRetry = .steps,
        conclude: @escaping Conclusion = { try $0.value }
    ) {
        self.tool = tool
        self.arguments = arguments
        self.retry = retry
        self.conclude = conclude
    }

    /// The step as the journal will have it.
    package func call(at now: WallTime, isIndependent: Bool = false) -> ToolCall {
        let given: JSONValue = pause.map { ["until": .integer(now.advanced(by: $0).microseconds)] } ?? arguments
        var call: ToolCall = ToolCall(id: key ?? "", tool: tool.name, arguments: given.text)
        (call.isUndoable, call.identity, call.isIndependent) = (undo != nil, identity, isIndependent)
        if !awaitedEvents.isEmpty { (call.awaitedEvents, call.leavesReplyToCode) = (awaitedEvents, leavesReplyToCode) }
        if value != nil { (call.publishedName, call.repliedRequest) = (publishedName, repliedRequest) }
        if undo != nil, (tool.rules.retry ?? retry).whenExhausted == .undo { call.isUndoneInDoubt = true }
        if let undoReference { call.undoReference = undoReference }
        if refusesData { call.refusesData = true }
        if let role { call.role = role }
        if let answerPlace { call.answerPlace = answerPlace }
        if let author { call.author = author }
        return call
    }

    /// - Parameter recorded: The step as the journal has it.
    package func order(for recorded: ToolCall) -> CallOrder {
        let first: JSONValue? = keepsFirstArguments ? try? JSONValue(text: recorded.arguments) : nil
        let until: Int64? =
            !awaitedEvents.isEmpty ? first?["until"]?.integer : pause.map { _ in first?["until"]?.integer ?? 0 }
        var order: CallOrder = CallOrder(tool: tool, arguments: first ?? arguments, retry: retry, readers: readers) {
            report in
            let value: JSONValue
            do { value = try conclude(report) } catch {
                // Resuming the run repeats a step that has failed, but this one has had its effect.
                if case .returned = report, tool.effect != .pure { return .unknown("\(error)") }
                return .failed("\(error)")
            }
            if value.mostBytes <= Self.largestResult || value.bytes.count <= Self.largestResult {
                return .succeeded(value)
            }
            return .unknown(
                "its result has more than \(Self.largestResult >> 20) MiB and is not recorded: store it "
                    + "elsewhere, and return its name")
        }
        (order.isQuestion, order.value) = (isQuestion, value)
        order.pauseEnd = until.map { WallTime(microseconds: $0) }
        order.outage = outage
        order.answer = answer
        order.heldLocks = heldLocks
        order.blocksCode = blocksCode
        order.caller = caller
        return order
    }
}

extension CallReport {
    package struct Failure: Error, CustomStringConvertible {
        package let description: String
    }

    /// The result of a step whose result is recorded as it is.
    package var value: JSONValue {
        get throws {
            switch self {
            case .returned(let value): return value
            case .failed(let message): throw Failure(description: message)
            case .decided(let decision):
                guard case .deny(let reason)? = decision?.verdict else {
                    throw Failure(description: "nobody allowed the step in time")
                }
                throw Failure(description: "a person refused the step: \(reason)")
            }
        }
    }
}

extension JSONValue {
    /// A bound on the size of the text, which is far quicker than writing that. An escape has six bytes.
    fileprivate var mostBytes: Int {
        switch self {
        case .string(let text): 6 * text.utf8.count + 2
        case .array(let elements): elements.reduce(2) { $0 + $1.mostBytes + 1 }
        case .object(let members): members.reduce(2) { $0 + 6 * $1.key.utf8.count + 4 + $1.value.mostBytes }
        default: 32
        }
    }
}
