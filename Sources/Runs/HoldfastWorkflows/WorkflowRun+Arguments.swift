public import HoldfastAgents

extension WorkflowRun {
    /// Executes a step once, and returns its recorded result from then on.
    ///
    ///     try await run.step("pay", .idempotent, with: Wage(person: "ann", cents: 900)) { wage, step in
    ///         try await bank.pay(wage, key: step.idempotencyKey)
    ///     }
    ///
    /// - Parameters:
    ///   - arguments: They are recorded, and a replay with others stops the run. Questions, caps and the list of
    ///     effects see their properties, or `input` for a value without properties.
    ///   - body: Gets the arguments, as a person may have changed them, and the step's idempotency key.
    ///
    /// The other parameters and the errors are those of a step without arguments.
    @discardableResult
    public func step<Arguments: Codable & Sendable, Value: Codable & Sendable>(
        _ name: String, _ effect: ToolEffect = .unprotected(onUnknown: .askHuman), with arguments: Arguments,
        names: SharedNames = SharedNames(), lookUp: LookUp? = nil, limits: StepLimits = StepLimits(),
        undoEffect: ToolEffect = .unprotected(onUnknown: .askHuman),
        _ body: @escaping @Sendable (Arguments, ToolContext) async throws -> Value,
        undo: (@Sendable (Value, ToolContext) async throws -> Void)? = nil
    ) async throws -> Value {
        var step: Step<Value> = try Step(name, effect, with: arguments, limits: limits, body)
        if let undo { step.setUndo(undoEffect, limits: limits, undo) }
        return try await perform(step.using(names, lookUp).order)
    }

    /// Executes a step with arguments and without a result.
    @_disfavoredOverload
    public func step<Arguments: Codable & Sendable>(
        _ name: String, _ effect: ToolEffect = .unprotected(onUnknown: .askHuman), with arguments: Arguments,
        names: SharedNames = SharedNames(), lookUp: LookUp? = nil, limits: StepLimits = StepLimits(),
        undoEffect: ToolEffect = .unprotected(onUnknown: .askHuman),
        _ body: @escaping @Sendable (Arguments, ToolContext) async throws -> Void,
        undo: (@Sendable (ToolContext) async throws -> Void)? = nil
    ) async throws {
        let result: @Sendable (Arguments, ToolContext) async throws -> NoResult = { arguments, context in
            try await body(arguments, context)
            return NoResult()
        }
        try await step(
            name, effect, with: arguments, names: names, lookUp: lookUp, limits: limits, undoEffect: undoEffect, result,
            undo: undo.map(Self.withoutResult))
    }
}
