public import HoldfastAgents

extension Step {
    /// A step whose arguments are recorded.
    /// See ``WorkflowRun/step(_:_:with:names:lookUp:limits:undoEffect:_:undo:)->_``.
    /// - Throws: what the encoder of `arguments` throws.
    public init<Arguments: Codable & Sendable>(
        _ name: String, _ effect: ToolEffect = .unprotected(onUnknown: .askHuman), with arguments: Arguments,
        limits: StepLimits = StepLimits(), _ body: @escaping @Sendable (Arguments, ToolContext) async throws -> Value
    ) throws {
        let json = try JSONValue(recording: arguments)
        // Caps, names and questions address arguments by name.
        let isWrapped = json.object == nil
        let recorded: JSONValue = isWrapped ? ["input": json] : json
        let tool = AnyTool(
            name: name, description: name, parameters: .verbatim([:]), effect: effect, timeLimit: limits.time
        ) { given, context in
            var arguments = arguments
            if given != recorded {
                do { arguments = try (isWrapped ? given["input"] ?? .null : given).restored() } catch {
                    throw ToolError.notMade("the arguments that a person gave are no \(Arguments.self): \(error)")
                }
            }
            return try JSONValue(recording: try await context.keepingError { try await body(arguments, context) })
        }
        self.init(StepOrder(tool, recorded, retry: limits.retry))
        order.closureInput = .arguments
        // Runs that wait must survive the change from the form without arguments.
        order.accept(earlier: .object([:]))
    }

    /// A step with arguments that is undone if the run fails or is cancelled later.
    /// - Parameter undo: Gets the result of the step. It is a step itself, with the same limits and a key of its own.
    public init<Arguments: Codable & Sendable>(
        _ name: String, _ effect: ToolEffect = .unprotected(onUnknown: .askHuman), with arguments: Arguments,
        limits: StepLimits = StepLimits(), undoEffect: ToolEffect = .unprotected(onUnknown: .askHuman),
        _ body: @escaping @Sendable (Arguments, ToolContext) async throws -> Value,
        undo: @escaping @Sendable (Value, ToolContext) async throws -> Void
    ) throws {
        try self.init(name, effect, with: arguments, limits: limits, body)
        setUndo(undoEffect, limits: limits, undo)
    }
}
