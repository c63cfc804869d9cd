public import HoldfastAgents
public import HoldfastWorkflows

/// A read or a write of a ``Database``. Give it to an agent as a tool, or call it in a workflow:
///
///     let cents = try await balance(run, Account(name: "ann"))
public struct TransactionTool<Input: Codable & Sendable, Output: Codable & Sendable>: Tool, RowCountingTool {
    /// The row of a transaction's key knows whether it has committed, so it is worth waiting for the database.
    private static var retryTime: Duration { .seconds(30 * 86_400) }

    public let name: String
    public let description: String
    public let effect: ToolEffect
    public let timeLimit: Duration
    public internal(set) var approval: ToolApproval = .never
    public internal(set) var sharedNames: SharedNames = .tags
    public internal(set) var undo: ToolUndo?
    private let body: AnyTool.Body

    public var parameters: JSONSchema { JSONSchema(of: Input.self) }
    public var keyLifetime: Duration { Self.retryTime }
    public var retry: CallRetry? { .within(Self.retryTime) }

    init(_ name: String, description: String, effect: ToolEffect, timeLimit: Duration, body: @escaping AnyTool.Body) {
        self.name = name
        self.description = description
        self.effect = effect
        self.timeLimit = timeLimit
        self.body = body
        sharedNames.isStrict = true
    }

    /// Makes the transaction as a step of a workflow.
    /// - Throws: What `WorkflowRun.call` throws. The `StepFailure` of a write has a `conflict` if one of the run's
    ///   reads is no longer true. Then read again, and decide again.
    @discardableResult
    public func callAsFunction(_ run: WorkflowRun, _ input: Input) async throws -> Output {
        // Only a model needs the schema, and only for a model the input must be an object.
        var step = AnyTool(
            name: name, description: description, parameters: .verbatim([:]), effect: effect, timeLimit: timeLimit
        ) { try await call($0, context: $1) }
        step.approval = approval
        step.sharedNames = sharedNames
        step.keyLifetime = keyLifetime
        step.retry = retry
        step.undo = undo
        step.rules.countsRows = true
        return try await run.result(of: step, JSONValue(recording: input), earlier: try? JSONValue(encoding: input))
    }

    /// Holdfast calls this. Inside another step or tool it refuses, because the effects of that one cannot be rolled
    /// back after a conflict, and no journal would keep the read.
    public func call(_ arguments: JSONValue, context: ToolContext) async throws -> JSONValue {
        guard context.keepsTags(of: name) else {
            throw ToolError.permanent(
                "the transaction \(name) can be checked only as a step or a tool of its own in a durable run: call it "
                    + "with the run between steps, or give it to an agent that a worker serves")
        }
        return try await body(arguments, context)
    }
}
