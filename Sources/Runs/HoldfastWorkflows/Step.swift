public import HoldfastAgents

/// The limits of a step.
public struct StepLimits: Sendable {
    /// The step is cancelled after this time. The time that it waits for a job, a run or a date does not count.
    public var time: Duration
    /// What happens when the step throws an error. It is not tried again after `HoldfastAgents.ToolError.refused`, or
    /// if its effect forbids that.
    public var retry: CallRetry

    public init(time: Duration = .seconds(60), retry: CallRetry = .steps) {
        self.time = time
        self.retry = retry
    }
}

/// A step that runs beside others, see ``WorkflowRun/all(_:)`` and ``WorkflowRun/race(_:)``.
public struct Step<Value: Codable & Sendable>: Sendable {
    var order: StepOrder

    init(_ order: StepOrder) { self.order = order }

    /// A step that waits for some time, and then has this result.
    public static func pause(_ name: String, for span: Duration, then value: Value) -> Step {
        var order: StepOrder = .pause(name, for: span)
        order.conclude = { report in
            _ = try report.value
            return try JSONValue(recording: value)
        }
        return Step(order)
    }

    /// A step that asks a person, like ``WorkflowRun/ask(_:about:expires:)``.
    /// - Parameter value: Makes the step's result from the answer.
    public static func ask(
        _ name: String, about details: some Encodable, expires: Duration? = nil,
        value: @escaping @Sendable (PersonsAnswer) throws -> Value
    ) throws -> Step {
        Step(try .question(name, showing: details, expires: expires, result: value))
    }

    /// A step that waits for an event, like ``WorkflowRun/receive(_:as:timeout:)``. If it loses a race, the run keeps
    /// the event.
    /// - Parameter value: Makes the step's result from the event's data.
    public static func receive(_ name: String, value: @escaping @Sendable (JSONValue) throws -> Value) throws -> Step {
        var order: StepOrder = try .receive(name, timeout: nil)
        order.conclude = { try JSONValue(recording: value($0.value["data"] ?? .null)) }
        return Step(order)
    }

    /// A step that calls a tool, like ``WorkflowRun/call(_:_:)``.
    /// - Parameter value: Makes the step's result from the tool's.
    public static func call(
        _ tool: some Tool, _ arguments: JSONValue = .object([:]),
        value: @escaping @Sendable (JSONValue) throws -> Value
    ) throws -> Step {
        let tool: AnyTool = AnyTool(tool)
        return Step(
            StepOrder(tool, try tool.parameters.checked(arguments)) { try JSONValue(recording: value($0.value)) })
    }

    /// - Parameters:
    ///   - effect: What happens if the step is executed twice. It decides what follows if the worker dies in the middle
    ///     of the step. By default a person is asked.
    ///   - body: May throw `HoldfastAgents.ToolWait` if the result comes later.
    public init(
        _ name: String, _ effect: ToolEffect = .unprotected(onUnknown: .askHuman), limits: StepLimits = StepLimits(),
        _ body: @escaping @Sendable (ToolContext) async throws -> Value
    ) {
        let tool = AnyTool(name: name, description: name, effect: effect, timeLimit: limits.time) { _, context in
            try JSONValue(recording: try await context.keepingError { try await body(context) })
        }
        order = StepOrder(tool, retry: limits.retry)
        order.closureInput = .captures
    }

    /// A step that is undone if the run fails or is cancelled later.
    /// - Parameters:
    ///   - undoEffect: What happens if `undo` is executed twice.
    ///   - undo: Gets the result of the step. It is a step itself, with the same limits and a key of its own.
    public init(
        _ name: String, _ effect: ToolEffect = .unprotected(onUnknown: .askHuman), limits: StepLimits = StepLimits(),
        undoEffect: ToolEffect = .unprotected(onUnknown: .askHuman),
        _ body: @escaping @Sendable (ToolContext) async throws -> Value,
        undo: @escaping @Sendable (Value, ToolContext) async throws -> Void
    ) {
        self.init(name, effect, limits: limits, body)
        setUndo(undoEffect, limits: limits, undo)
    }

    mutating func setUndo(
        _ undoEffect: ToolEffect, limits: StepLimits,
        _ undo: @escaping @Sendable (Value, ToolContext) async throws -> Void
    ) {
        let name = order.tool.name
        order.undo = { result in
            Step<NoResult>("undo \(name)", undoEffect, limits: limits) { context in
                let value: Value
                // A step whose outcome is unknown has no result.
                do { value = try NoResult() as? Value ?? result.restored() } catch {
                    throw ToolError.refused("the recorded result of \(name) is no \(Value.self): \(error)")
                }
                try await undo(value, context)
                return NoResult()
            }.order
        }
    }

    /// The same step with the shared state that it reads or writes. If a name has changed since the run read it, the
    /// step is not made, and throws a ``StepFailure`` with a ``StepFailure/conflict``. Its undo writes the same names.
    public func using(_ names: SharedNames) -> Step {
        var step: Step = self
        step.order.tool.sharedNames = names
        step.order.undo = order.undo.map { [rules = step.order.tool.rules] undo in
            { @Sendable result in
                var order: StepOrder = undo(result)
                order.tool.rules = order.tool.rules.undoing(rules)
                return order
            }
        }
        return step
    }

    /// The same step with a way to look its effect up. A result that it finds must be the JSON of a `Value`.
    public func using(_ lookUp: LookUp) -> Step {
        var step: Step = self
        step.order.tool.lookUp = lookUp
        return step
    }

    func using(_ names: SharedNames, _ lookUp: LookUp?) -> Step {
        let step: Step = names == SharedNames() ? self : using(names)
        return lookUp.map { step.using($0) } ?? step
    }
}

/// A step that failed. It is recorded, so the workflow gets the same error when its code is executed again.
public struct StepFailure: Error, Sendable, Hashable, CustomStringConvertible {
    public let step: String
    public let message: String
    /// Whether the step may have taken effect.
    public let mayHaveTakenEffect: Bool
    /// Set if the step was not made because it would have rested on a stale read. Read again, and decide again.
    public let conflict: Conflict?
    /// See `CallDetails`.
    let isDecided: Bool
    let thrownType: String?
    /// The JSON of a ``KeptError``.
    let kept: JSONValue?
    /// See `CodeTurn.entry`.
    let entry: Int?

    public var description: String {
        "the step \(step) failed\(mayHaveTakenEffect ? ", and may have taken effect" : ""): \(message)"
    }
}

/// A person's answer to a question of a workflow.
public enum PersonsAnswer: Sendable, Hashable {
    /// `details` is what the question was about, as the person may have changed it.
    case approved(details: JSONValue, by: String)
    case denied(reason: String, by: String)
    /// Nobody answered in time.
    case expired

    public var isApproved: Bool { if case .approved = self { true } else { false } }

    init(_ decision: RunDecision?, about details: JSONValue) {
        switch decision?.verdict {
        case .approve(let changed): self = .approved(details: changed ?? details, by: decision?.by ?? "")
        case .settle(let result): self = .approved(details: result, by: decision?.by ?? "")
        case .deny(let reason): self = .denied(reason: reason, by: decision?.by ?? "")
        case nil: self = .expired
        }
    }
}

extension PersonsAnswer: Codable {}
