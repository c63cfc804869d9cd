public import HoldfastAgents

extension WorkflowRun {
    /// Executes a step once, and returns its recorded result from then on.
    ///
    ///     try await run.step("pay", .idempotent, with: Wage(person: "ann", cents: 900)) { wage, step in
    ///         try await bank.pay(wage, key: step.idempotencyKey)
    ///     }
    ///
    /// - Parameters:
    ///   - name: The name in the journal. Runs that wait need it after a change of the code.
    ///   - effect: What happens if the step is executed twice. By default a person is asked after a crash.
    ///   - arguments: They are recorded, and a replay with others stops the run. Questions, caps and the list of
    ///     effects see their properties, or `input` for a value without properties.
    ///   - names: The shared state that the step reads or writes.
    ///   - lookUp: Finds the effect of an attempt whose outcome is unknown.
    ///   - body: Gets the arguments, as a person may have changed them, and the step's idempotency key.
    /// - Throws: ``StepFailure``, ``WorkflowPause``, and `HoldfastAgents.RunError` if the workflow has changed.
    @discardableResult
    public func step<Arguments: Codable & Sendable, Value: Codable & Sendable>(
        _ name: String, _ effect: ToolEffect = .unprotected(onUnknown: .askHuman), with arguments: Arguments,
        names: SharedNames = SharedNames(), lookUp: LookUp? = nil, limits: StepLimits = StepLimits(),
        _ body: @escaping @Sendable (Arguments, ToolContext) async throws -> Value
    ) async throws -> Value {
        let step = try Step(name, effect, with: arguments, limits: limits, body).using(names)
        return try await perform((lookUp.map { step.using($0) } ?? step).order)
    }

    /// Executes a step with arguments and without a result.
    @_disfavoredOverload
    public func step<Arguments: Codable & Sendable>(
        _ name: String, _ effect: ToolEffect = .unprotected(onUnknown: .askHuman), with arguments: Arguments,
        names: SharedNames = SharedNames(), limits: StepLimits = StepLimits(),
        _ body: @escaping @Sendable (Arguments, ToolContext) async throws -> Void
    ) async throws {
        let _: NoResult = try await step(name, effect, with: arguments, names: names, limits: limits) {
            try await body($0, $1)
            return NoResult()
        }
    }

    /// Executes a step with arguments that is undone if the run fails or is cancelled later.
    /// - Parameters:
    ///   - undoEffect: What happens if `undo` is executed twice.
    ///   - undo: Gets the result of the step.
    @discardableResult
    public func step<Arguments: Codable & Sendable, Value: Codable & Sendable>(
        _ name: String, _ effect: ToolEffect = .unprotected(onUnknown: .askHuman), with arguments: Arguments,
        limits: StepLimits = StepLimits(), undoEffect: ToolEffect = .unprotected(onUnknown: .askHuman),
        _ body: @escaping @Sendable (Arguments, ToolContext) async throws -> Value,
        undo: @escaping @Sendable (Value, ToolContext) async throws -> Void
    ) async throws -> Value {
        try await perform(
            Step(name, effect, with: arguments, limits: limits, undoEffect: undoEffect, body, undo: undo).order)
    }

    /// Executes a step with arguments and without a result that is undone if the run fails or is cancelled later.
    @_disfavoredOverload
    public func step<Arguments: Codable & Sendable>(
        _ name: String, _ effect: ToolEffect = .unprotected(onUnknown: .askHuman), with arguments: Arguments,
        limits: StepLimits = StepLimits(), undoEffect: ToolEffect = .unprotected(onUnknown: .askHuman),
        _ body: @escaping @Sendable (Arguments, ToolContext) async throws -> Void,
        undo: @escaping @Sendable (ToolContext) async throws -> Void
    ) async throws {
        let _: NoResult = try await step(name, effect, with: arguments, limits: limits, undoEffect: undoEffect) {
            try await body($0, $1)
            return NoResult()
        } undo: { _, context in
            try await undo(context)
        }
    }
}
