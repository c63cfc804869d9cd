/// The loop of a run as a state machine: it gets events and returns actions, and has no effects.
///
/// Call `start`. Then answer each action with its event, `ask` with `answered` and `call` with `called`, until `stop`.
package struct AgentLoop: Sendable {
    package enum Action: Sendable {
        case ask
        /// The batches run one after the other. The calls of one batch may run at the same time.
        case call([[PlannedCall]])
        case stop(StopReason)
    }

    /// A call whose tool exists and whose arguments are valid.
    package struct PlannedCall: Sendable {
        package let call: ToolCall
        package let tool: AnyTool
        package let arguments: JSONValue
        package var context: ToolContext

        package init(call: ToolCall, tool: AnyTool, arguments: JSONValue, context: ToolContext) {
            self.call = call
            self.tool = tool
            self.arguments = arguments
            self.context = context
        }
    }

    /// A call that was refused before it began.
    package struct Refusal: Sendable {
        package let call: ToolCall
        package let context: ToolContext
        package let message: String
    }

    package enum Phase { case idle, asking, calling, stopped }

    package let runID: String
    let tools: ToolSet
    var limits: AgentLimits
    package var messages: [Message]
    package private(set) var steps: [AgentStep] = []
    package private(set) var usage = TokenUsage()
    /// The refused calls of the last answer.
    package private(set) var refusals: [Refusal] = []
    var phase = Phase.idle
    private(set) var callCount = 0
    var failedTurns = 0
    private var longResults: LongResults = LongResults()
    /// The files that tools have returned. A durable run has stored them before the loop sees the results.
    package private(set) var attachments: [ModelAttachment] = []
    /// The schema of the last answer. Nil accepts any text.
    private let output: JSONSchema?

    package init(runID: String, messages: [Message], tools: ToolSet, limits: AgentLimits, output: JSONSchema? = nil) {
        self.runID = runID
        self.messages = messages
        self.tools = tools
        self.limits = limits
        self.output = output
    }

    package var turn: Int { steps.count + 1 }

    /// The tools that the model may call now.
    package func offered(_ tools: ToolSet) -> ToolSet { longResults.offered(with: tools, limit: limits.resultBytes) }

    package mutating func start() -> Action {
        precondition(phase == .idle, "a loop starts once")
        return nextTurn()
    }

    package mutating func answered(_ response: ModelResponse) -> Action {
        switch take(response) {
        case .next(let action): return action
        case .calls:
            let planned = plan(response.calls, steps.count)
            return planned.isEmpty ? called([:]) : .call(batches(planned))
        }
    }

    /// What follows from an answer.
    package enum Taken: Sendable {
        /// The answer asks for this many calls. Pass their outcomes to `called`.
        case calls(Int)
        case next(Action)
    }

    /// Adds an answer to the conversation. Does not check its calls.
    mutating func take(_ response: ModelResponse) -> Taken {
        precondition(phase == .asking, "the loop did not ask for an answer")
        let step = turn
        usage += response.usage
        messages.append(.assistant(text: response.text, calls: response.calls))
        let calls = response.calls.enumerated().map { index, call in
            AgentStep.Call(
                call: call, idempotencyKey: ToolContext(runID: runID, step: step, index: index).idempotencyKey,
                outcome: .notCalled)
        }
        steps.append(AgentStep(number: step, response: response, calls: calls))
        refusals = []
        // The answer may have been cut in the middle of a call, which must not run then.
        if response.finishReason.isIncomplete { return .next(stop(.answerIncomplete(response.finishReason))) }
        if response.calls.isEmpty { return .next(conclude(response.text ?? "")) }
        callCount += response.calls.count
        if callCount > limits.toolCalls { return .next(stop(.toolCallLimit(limits.toolCalls))) }
        phase = .calling
        return .calls(response.calls.count)
    }

    /// Accepts the last answer, or asks again when it does not fit the schema.
    private mutating func conclude(_ text: String) -> Action {
        guard let output else { return stop(.completed) }
        do {
            _ = try output.checked(try JSONValue(text: text), path: "answer")
            return stop(.completed)
        } catch {
            failedTurns += 1
            if failedTurns > limits.corrections { return stop(.correctionLimit(limits.corrections)) }
            messages.append(.user("\(output.order) This one does not fit: \(error)"))
            return nextTurn()
        }
    }

    /// - Parameters:
    ///   - outcomes: The outcomes of the calls that were made, by their index.
    ///   - remarks: What the model reads before a result.
    ///   - layouts: How the tools have written their results.
    package mutating func called(
        _ outcomes: [Int: AgentStep.Outcome], remarks: [Int: String] = [:], layouts: [Int: JSONLayout] = [:]
    ) -> Action {
        precondition(phase == .calling, "the loop did not ask for calls")
        var end: StopReason?
        var succeeded = false
        for (index, call) in steps[steps.count - 1].calls.enumerated() {
            if let outcome = outcomes[index] { steps[steps.count - 1].calls[index].outcome = outcome }
            let remark: String = remarks[index].map { $0 + "\n" } ?? ""
            switch steps[steps.count - 1].calls[index].outcome {
            case .succeeded(let result):
                succeeded = true
                let (value, files) = ModelAttachment.extract(from: result)
                attachments += files
                tell(remark + (value.string ?? layouts[index]?.text(of: value) ?? value.text), about: call)
            case .failed(let message): tell(remark + "Error: " + message, about: call)
            case .unknown(let message):
                let needsHuman = tools[call.call.tool]?.effect == .unprotected(onUnknown: .askHuman)
                end = end ?? (needsHuman ? .needsHuman(call.call, message) : .outcomeUnknown(call.call, message))
            case .notCalled: break
            }
        }
        if let end { return stop(end) }
        failedTurns = succeeded ? 0 : failedTurns + 1
        return failedTurns > limits.corrections ? stop(.correctionLimit(limits.corrections)) : nextTurn()
    }

    mutating func nextTurn() -> Action {
        if steps.count >= limits.turns { return stop(.turnLimit(limits.turns)) }
        // After an answer of its own a model would only write the rest of it, and many servers refuse that.
        if case .assistant(_, let calls)? = messages.last, calls.isEmpty {
            let wasCut = steps.last?.response.finishReason == .length
            messages.append(.user(wasCut ? "Your answer was too long and was cut. Answer again, shorter." : "Go on."))
        }
        phase = .asking
        return .ask
    }

    private mutating func stop(_ reason: StopReason) -> Action {
        phase = .stopped
        return .stop(reason)
    }

    /// Finds the tools and checks the arguments. A call that does not fit fails, so that the model can correct it.
    private mutating func plan(_ calls: [ToolCall], _ step: Int) -> [PlannedCall] {
        var planned: [PlannedCall] = []
        for (index, call) in calls.enumerated() {
            let context = ToolContext(runID: runID, step: step, index: index)
            do throws(ToolError) {
                let (tool, arguments) = try offered(tools).resolve(call)
                let first: AgentStep.Outcome? = firstCall(of: tool, with: arguments, planned)
                if case .succeeded? = first, let first, tool.onRepeat == .firstResult {
                    steps[steps.count - 1].calls[index].outcome = first
                    continue
                }
                if first != nil { throw .refused("this run has already made an equal call") }
                if tool.approval.isNeeded(for: arguments) {
                    throw .refused("the call needs a person's permission, which only a durable run can ask for")
                }
                planned.append(
                    PlannedCall(call: call, tool: tool.notingResultSource(), arguments: arguments, context: context))
            } catch {
                steps[steps.count - 1].calls[index].outcome = .failed(error.message)
                refusals.append(Refusal(call: call, context: context, message: error.message))
            }
        }
        return planned
    }

    /// The outcome of an earlier equal call, if the tool guards against those.
    /// - Parameter planned: The calls of the same answer that come before.
    private func firstCall(of tool: AnyTool, with arguments: JSONValue, _ planned: [PlannedCall]) -> AgentStep.Outcome?
    {
        guard tool.onRepeat != .allow else { return nil }
        if planned.contains(where: { $0.tool.name == tool.name && $0.arguments == arguments }) { return .notCalled }
        return steps.lazy.flatMap(\.calls).first { earlier in
            guard earlier.call.tool == tool.name, case .succeeded = earlier.outcome else { return false }
            return (try? tools.resolve(earlier.call).1) == arguments
        }?.outcome
    }

    /// Puts neighbouring calls that may run at the same time into one batch, and every other call into a batch of its
    /// own. The batches keep the order of the model.
    private func batches(_ planned: [PlannedCall]) -> [[PlannedCall]] {
        var batches: [[PlannedCall]] = []
        for call in planned {
            if call.tool.isConcurrent, let last = batches.last?.last, last.tool.isConcurrent {
                batches[batches.count - 1].append(call)
            } else {
                batches.append([call])
            }
        }
        return batches
    }

    private mutating func tell(_ result: String, about call: AgentStep.Call) {
        let text: String = longResults.cut(result, to: limits.resultBytes, key: call.idempotencyKey)
        messages.append(.tool(callID: call.call.id, content: text))
    }

    /// The next lower limit of tool results, if the model cannot read the whole conversation. Nil if no result is long
    /// enough for that to help.
    package var lowerResultLimit: Int? {
        let longest = messages.map { if case .tool(_, let text) = $0 { text.utf8.count } else { 0 } }.max() ?? 0
        return longest > 1000 ? longest / 2 : nil
    }

    /// Cuts all tool results that are longer, and those to come.
    package mutating func shortenResults(to bytes: Int) {
        limits.resultBytes = min(limits.resultBytes, max(0, bytes))
        messages = messages.map { message in
            guard case .tool(let id, let text) = message else { return message }
            return .tool(callID: id, content: longResults.shorten(text, to: limits.resultBytes))
        }
    }
}
