import HoldfastAgents
import HoldfastValues
import HoldfastWorkflows
import Synchronization

/// The executions of a session, by the numbers that the client's messages name.
final class RemoteExecutions: Sendable {
    private struct State {
        var last: Int64 = 0
        var open: [Int64: RemoteExecution] = [:]
    }

    private let state: Mutex<State> = Mutex(State())

    /// - Returns: its number, which no other execution gets.
    func add(_ execution: RemoteExecution) -> Int64 {
        state.withLock { state in
            state.last += 1
            state.open[state.last] = execution
            return state.last
        }
    }

    func remove(_ execution: RemoteExecution) {
        state.withLock { $0.open = $0.open.filter { $0.value !== execution } }
        execution.leave()
    }

    /// Ends the code of a run as one that does not fit.
    func leave(_ run: String, because reason: String) {
        for execution in state.withLock({ Array($0.open.values) }) { execution.leave(run, because: reason) }
    }

    func isOwner(_ message: Fields) async throws -> Bool {
        try await execution(of: message)?.isOwner(unlessCancelled: message.flag("unless_cancelled")) == true
    }

    /// See ``StepChannel/unlessCancelled(isWaiting:_:)``.
    func unlessCancelled(
        _ execution: Int64, isWaiting: @Sendable () -> Bool, _ wait: @escaping @Sendable () async throws -> JSONValue
    ) async throws -> JSONValue {
        guard let channel = state.withLock({ $0.open[execution] })?.begun else { return try await wait() }
        guard let value = try await channel.unlessCancelled(isWaiting: isWaiting, wait) else {
            throw BridgeError.suspended
        }
        return value
    }

    func report(_ message: Fields) throws(BridgeError) { try execution(of: message)?.report(try message.turn()) }

    func reportAnswer(_ message: Fields) throws(BridgeError) {
        try execution(of: message)?.report(
            CallbackAnswer(key: try message.text("key"), value: message["value"] ?? .null))
    }

    func noteStuck(_ message: Fields) throws(BridgeError) {
        try execution(of: message)?.noteStuck(inquiry: Int(try message.integer("inquiry")))
    }

    /// The request that has started an execution.
    func request(of execution: Int64) -> Int64? { state.withLock { $0.open[execution] }?.request }

    func vacateSuspectPlace(of execution: Int64) async {
        await state.withLock { $0.open[execution] }?.vacateSuspectPlace()
    }

    func output(of message: Fields) throws(BridgeError) -> RemoteOutput? { try execution(of: message)?.output }

    func ask(_ message: Fields, _ peer: Peer) throws(BridgeError) {
        var steps: [(request: Int64, fields: Fields)] = []
        for step in (message["steps"]?.array ?? []).map(Fields.init) { steps.append((try step.integer("id"), step)) }
        if let execution = try execution(of: message) { return execution.ask(steps, with: try message.code()) }
        for step in steps { peer.fail(step.request, .suspended) }
    }

    func cleanUp(_ message: Fields, _ peer: Peer) throws(BridgeError) {
        let request: Int64 = try message.integer("id")
        guard let execution = try execution(of: message) else { return peer.fail(request, .suspended) }
        execution.cleanUp(Fields(message["step"] ?? [:]), for: request)
    }

    func end(_ message: Fields, _ peer: Peer) throws(BridgeError) {
        let request: Int64 = try message.integer("id")
        guard let execution = try execution(of: message) else { return peer.reply(to: request, .null) }
        var end = RunEnd(.completed, reason: "completed", text: message["result"]?.string ?? "null")
        if let failure = try message.optionalText("failure") {
            end = RunEnd(failure: failure, isDecided: message.flag("decided"), needsDecision: message.flag("refusals"))
            if message.flag("changed") { end = RunEnd(changed: failure) }
        }
        if let input = try message.optionalText("continue") { end = RunEnd(continuingWith: input) }
        end.raised = RaisedError(message["raised"])
        end.errorTypes = try message.texts("error_types")
        end.origin.causes = message.numbers("causes")
        end.origin.handlers = message.numbers("handlers")
        end.origin.isTimeout = message.flag("timeout")
        end.origin.isFinal = message.flag("final")
        end.unused = try message.texts("skipped").map {
            "the step \($0), which the code has asked for after the cancellation"
        }
        if let error = try message.optionalText("cleanup_error") {
            end.unused.append("the rest of its cleanup, which has raised \(error)")
        }
        end.unread = try message.texts("unread_events").map { "the event \($0.excerpt), whose task nobody has awaited" }
        end.receptions = try message.optionalInteger("last_event").map {
            Receptions(last: Int($0), unused: message.numbers("unused_events"))
        }
        execution.end(end, by: request, findsUndos: message.flag("finds_undos"))
    }

    func isPatched(_ message: Fields) throws(BridgeError) -> Bool {
        guard let execution = try execution(of: message) else { throw .suspended }
        return try execution.isPatched(try message.text("name"))
    }

    private func execution(of message: Fields) throws(BridgeError) -> RemoteExecution? {
        let number: Int64 = try message.integer("execution")
        return state.withLock { $0.open[number] }
    }
}

extension Fields {
    /// The fields of a message `turn`.
    fileprivate func turn() throws(BridgeError) -> ReportedTurn {
        var calls: [ToolCall] = []
        for call in (self["calls"]?.array ?? []).map(Fields.init) {
            let (id, arguments): (String?, JSONValue) = (try call.optionalText("id"), call["arguments"] ?? [:])
            calls.append(ToolCall(id: id ?? "", tool: try call.text("tool"), arguments: arguments.text))
        }
        let usage: TokenUsage = TokenUsage(
            input: TokenUsage.count(self["input"]), output: TokenUsage.count(self["output"]),
            cacheRead: TokenUsage.count(self["cache_read"]), cacheWrite: TokenUsage.count(self["cache_write"]))
        let price: ModelPrice? = self["price"].map {
            ModelPrice(
                input: $0["input"]?.double ?? 0, output: $0["output"]?.double ?? 0, cacheRead: $0["cache_read"]?.double,
                cacheWrite: $0["cache_write"]?.double)
        }
        var response: ModelResponse = ModelResponse(
            text: try optionalText("text").flatMap { $0.isEmpty ? nil : $0 }, calls: calls,
            finishReason: calls.isEmpty ? .stop : .toolCalls, usage: usage)
        if let size = self["input_bytes"] {
            response.usage = response.completeUsage(inputBytes: TokenUsage.count(size))
        }
        return ReportedTurn(
            key: try text("key"), model: try optionalText("model") ?? "", response: response,
            cost: price?.cost(of: response.usage))
    }

    /// The fields of a message `steps`, without the steps themselves.
    fileprivate func code() throws(BridgeError) -> CodeMessage {
        var message: CodeMessage = CodeMessage()
        message.withdrawn = self["withdrawn"]?.array?.compactMap(\.integer) ?? []
        let timers: Fields = Fields(self["timers"] ?? [:])
        for (name, _) in timers.json.object ?? [:] { message.timers[name] = try timers.span(name) }
        message.stoppedTimers = try texts("stopped_timers")
        message.seen = try optionalInteger("seen").map { Int($0) }
        message.width = try optionalInteger("width").map { Int($0) }
        for (answer, report) in (self["answers"]?.object ?? [:]).mapValues(Fields.init) {
            message.reports[answer] = AnswerReport(
                coming: report.numbers("coming"), dropped: report.numbers("dropped"), mayAsk: report.numbers("may_ask"))
        }
        return message
    }

    fileprivate func numbers(_ name: String) -> Set<Int> {
        Set((self[name]?.array ?? []).compactMap(\.integer).map { Int($0) })
    }
}
