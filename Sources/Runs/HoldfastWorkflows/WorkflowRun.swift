public import HoldfastAgents

/// A run of a workflow, while a worker executes it.
///
/// Steps under `async let` or in a task group run at the same time, eight at most, and a replay gets their results in
/// the same order. Cancelling such a task cancels its step, unless the step's effect has begun.
///
/// A step throws ``WorkflowPause`` when the worker must leave the run, for example because it waits. Let that error
/// pass: the code is executed again later. Whatever the code does after it is ignored, and a loop that keeps catching
/// it is stopped.
public struct WorkflowRun: Sendable {
    let execution: CodeExecution
    /// The values and secrets with which the run was started.
    public let context: RunContext

    init(_ execution: CodeExecution, context: RunContext) {
        self.execution = execution
        self.context = context
    }

    var environment: WorkflowEnvironment { execution.environment }

    public var id: String { environment.run }

    /// Executes a step without arguments once, and returns its recorded result from then on.
    ///
    /// A replay knows such a step only by its name, so a name that repeats in a run logs a warning. Pass what differs
    /// to ``step(_:_:with:names:lookUp:limits:undoEffect:_:undo:)->_``.
    ///
    /// - Parameters:
    ///   - name: The name in the journal. Runs that wait need it after a change of the code.
    ///   - effect: What happens if the step is executed twice. It decides what follows if the worker dies in the middle
    ///     of the step. By default a person is asked.
    ///   - names: The shared state that the step reads or writes. If a name has changed since the run read it, the
    ///     step is not made, and its ``StepFailure`` has a ``StepFailure/conflict``.
    ///   - lookUp: Finds the effect of an attempt whose outcome is unknown, as the JSON of a `Value`.
    ///   - undoEffect: What happens if `undo` is executed twice.
    ///   - body: Gets the step's idempotency key. May throw `HoldfastAgents.ToolWait` if the result comes later, and
    ///     `HoldfastAgents.ToolError.refused` if the step had no effect and must not be tried again.
    ///   - undo: Gets the step's result if the run is refused or cancelled later. The finished steps are undone from
    ///     the last to the first. Each undo is a step itself, with a key of its own.
    /// - Throws: ``StepFailure``, ``WorkflowPause``, and `HoldfastAgents.RunError` if the workflow has changed.
    @discardableResult
    public func step<Value: Codable & Sendable>(
        _ name: String, _ effect: ToolEffect = .unprotected(onUnknown: .askHuman), names: SharedNames = SharedNames(),
        lookUp: LookUp? = nil, limits: StepLimits = StepLimits(),
        undoEffect: ToolEffect = .unprotected(onUnknown: .askHuman),
        _ body: @escaping @Sendable (ToolContext) async throws -> Value,
        undo: (@Sendable (Value, ToolContext) async throws -> Void)? = nil
    ) async throws -> Value {
        var step: Step<Value> = Step(name, effect, limits: limits, body)
        if let undo { step.setUndo(undoEffect, limits: limits, undo) }
        return try await perform(step.using(names, lookUp).order)
    }

    /// Executes a step without a result.
    @_disfavoredOverload
    public func step(
        _ name: String, _ effect: ToolEffect = .unprotected(onUnknown: .askHuman), names: SharedNames = SharedNames(),
        lookUp: LookUp? = nil, limits: StepLimits = StepLimits(),
        undoEffect: ToolEffect = .unprotected(onUnknown: .askHuman),
        _ body: @escaping @Sendable (ToolContext) async throws -> Void,
        undo: (@Sendable (ToolContext) async throws -> Void)? = nil
    ) async throws {
        let result: @Sendable (ToolContext) async throws -> NoResult = { context in
            try await body(context)
            return NoResult()
        }
        try await step(
            name, effect, names: names, lookUp: lookUp, limits: limits, undoEffect: undoEffect, result,
            undo: undo.map(Self.withoutResult))
    }

    /// Executes a step that does not need its idempotency key.
    @discardableResult
    public func step<Value: Codable & Sendable>(
        _ name: String, _ effect: ToolEffect = .unprotected(onUnknown: .askHuman), limits: StepLimits = StepLimits(),
        _ body: @escaping @Sendable () async throws -> Value
    ) async throws -> Value {
        try await step(name, effect, limits: limits) { _ in try await body() }
    }

    /// Executes a step that has no result, and does not need its idempotency key.
    @_disfavoredOverload
    public func step(
        _ name: String, _ effect: ToolEffect = .unprotected(onUnknown: .askHuman), limits: StepLimits = StepLimits(),
        _ body: @escaping @Sendable () async throws -> Void
    ) async throws {
        try await step(name, effect, limits: limits) { (_: ToolContext) in try await body() }
    }

    static func withoutResult(
        _ undo: @escaping @Sendable (ToolContext) async throws -> Void
    ) -> @Sendable (NoResult, ToolContext) async throws -> Void {
        { _, context in try await undo(context) }
    }

    /// Executes steps at the same time, eight at most, and returns their results in the order of `steps`.
    /// - Throws: the failure of the first step that failed, when all have ended.
    public func all<Value: Codable & Sendable>(_ steps: [Step<Value>]) async throws -> [Value] {
        try await results(of: steps, width: nil)
    }

    /// Like ``all(_:)``, with at most `width` steps at the same time.
    public func all<Value: Codable & Sendable>(_ steps: [Step<Value>], width: Int) async throws -> [Value] {
        try await results(of: steps, width: width)
    }

    private func results<Value>(of steps: [Step<Value>], width: Int?) async throws -> [Value] {
        guard !steps.isEmpty else { return [] }
        let results: [JSONValue] = try await perform(steps.map(\.order), width: width).map { try $0.get() }
        return try zip(steps, results).map { try value($1, of: $0.order) }
    }

    /// Executes steps and waits at the same time, and returns the first that ends. The others are cancelled.
    ///
    ///     let (_, isAllowed) = try await run.race([
    ///         try .ask("pay out", about: claim) { $0.isApproved },
    ///         .pause("give up", for: .seconds(3600), then: false),
    ///     ])
    ///
    /// A step with an effect that has begun is not cut off. The race waits for its end, so that it can be undone.
    /// - Throws: the failure of the first step that ends.
    /// - Precondition: `steps` is not empty.
    public func race<Value: Codable & Sendable>(_ steps: [Step<Value>]) async throws -> (index: Int, value: Value) {
        precondition(!steps.isEmpty, "a race needs a step")
        let (results, index): ([StepResult], Int) = try await execution.perform(steps.map(\.order), .race)
        let order: StepOrder = steps[index].order
        if results[index].isDropped { throw CancellationError() }
        return (index, try value(results[index].result(of: order.tool.name).get(), of: order))
    }

    /// Whether the run takes the new branch of a change of the code. That is so unless it had passed this line before
    /// the change, and it is the same in every later execution.
    ///
    ///     if try await run.patched("check stock") { try await run.step("check stock", .pure) { … } }
    public func patched(_ name: String) async throws -> Bool {
        try await execution.isPatched(name)
    }

    /// Calls a tool once. This is also how a workflow starts jobs, with `AnyTool.job`, and agents or other workflows,
    /// with `AnyTool.agent`. It waits for their results without a worker. If the run later fails or is cancelled, it
    /// calls the tool's `undo`.
    public func call(_ tool: some Tool, _ arguments: JSONValue = .object([:])) async throws -> JSONValue {
        let tool = AnyTool(tool)
        return try await result(of: tool, try tool.parameters.checked(arguments))
    }

    /// Calls a tool as a step, whose undo is that of the tool.
    /// - Parameter earlier: See ``StepOrder/accept(earlier:)``.
    package func result<Value: Decodable>(
        of tool: AnyTool, _ arguments: JSONValue, earlier: JSONValue? = .none
    ) async throws -> Value {
        var order = StepOrder(tool, arguments)
        order.accept(earlier: earlier)
        order.undo = tool.undo.map { undo in
            { @Sendable result in
                let undoing: AnyTool = undo.tool(result, tool.name)
                return StepOrder(undoing.with(rules: undoing.rules.undoing(tool.rules)), arguments)
            }
        }
        return try await perform(order)
    }

    /// Asks a person, and waits for the answer without a worker.
    ///
    /// - Parameters:
    ///   - name: The name of the question, such as `pay out`.
    ///   - details: What the person needs to know.
    ///   - expires: How long the person may take. Nil sets no limit.
    public func ask(
        _ name: String, about details: some Encodable, expires: Duration? = nil
    ) async throws -> PersonsAnswer {
        try await perform(.question(name, showing: details, expires: expires) { $0 })
    }

    /// Waits for some time. The run gives up its worker unless that is a second or less.
    public func pause(_ name: String, for span: Duration) async throws {
        let _: NoResult = try await perform(.pause(name, for: span))
    }

    func perform<Value: Decodable>(_ order: StepOrder) async throws -> Value {
        try value(await perform([order])[0].get(), of: order)
    }

    func perform(_ orders: [StepOrder], width: Int? = nil) async throws -> [Result<JSONValue, StepFailure>] {
        let results: [StepResult] = try await execution.perform(orders, .all(width: width)).results
        if results.contains(where: \.isDropped) { throw CancellationError() }
        return zip(orders, results).map { order, result in result.result(of: order.tool.name) }
    }

    func value<Value: Decodable>(
        _ result: JSONValue, of order: StepOrder, decode: (JSONValue) throws -> Value = { try $0.restored() }
    ) throws -> Value {
        do { return try decode(result) } catch {
            let misfit: RunError = .wrongState(
                "the recorded result of the step \(order.tool.name) is no \(Value.self): \(error). Nothing was undone. "
                    + "Let the type read old results too, then resume the run with 'holdfast agent resume --detach'")
            execution.stop(misfit)
            throw misfit
        }
    }
}

/// The worker must leave the run now: it waits, was cancelled, or another worker continues it.
public struct WorkflowPause: Error, Sendable, Hashable, CustomStringConvertible {
    public var description: String { "the run does not continue here now" }
}

extension StepResult {
    func result(of step: String) -> Result<JSONValue, StepFailure> {
        switch outcome {
        case .succeeded(let value): .success(value)
        case .failed(let message), .unknown(let message):
            .failure(
                StepFailure(
                    step: step, message: message, mayHaveTakenEffect: details.mayHaveTakenEffect, conflict: conflict,
                    isDecided: details.isDecided, thrownType: details.thrownType, kept: details.type?[KeptError.member],
                    entry: entry)
            )
        }
    }
}

extension StepOrder {
    /// Lets a replay accept these arguments too. Releases up to 0.5.0 have recorded long numbers rounded.
    mutating func accept(earlier: JSONValue?) {
        if let earlier, earlier != arguments { earlierForm = (earlier, nil) }
    }

    static func question<Result: Encodable & SendableMetatype>(
        _ name: String, showing details: some Encodable, expires: Duration?,
        result: @escaping @Sendable (PersonsAnswer) throws -> Result
    ) throws -> StepOrder {
        var order = question(name, about: try JSONValue(recording: details), expires: expires, result: result)
        order.accept(earlier: try? JSONValue(encoding: details))
        return order
    }

    package static func question<Result: Encodable & SendableMetatype>(
        _ name: String, about details: JSONValue, expires: Duration?,
        result: @escaping @Sendable (PersonsAnswer) throws -> Result
    ) -> StepOrder {
        var tool = AnyTool(name: name, description: name, effect: .pure) { _, _ in .null }
        tool.approval = ToolApproval(expires: expires) { _ in true }
        var order = StepOrder(tool, details) { report in
            guard case .decided(let decision) = report else { return try report.value }
            return try JSONValue(recording: try result(PersonsAnswer(decision, about: details)))
        }
        order.isQuestion = true
        return order
    }

    package static func pause(_ name: String, for span: Duration) -> StepOrder {
        let tool = AnyTool(name: name, description: name, effect: .pure) { _, _ in .null }
        var order = StepOrder(tool)
        // The first execution decides when the pause ends.
        (order.pause, order.keepsFirstArguments) = (span, true)
        return order
    }
}
