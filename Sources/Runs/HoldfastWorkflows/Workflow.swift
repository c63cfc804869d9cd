public import HoldfastAgents

/// A durable program: code that does its work in steps.
///
/// Every step is recorded once. If the worker dies, or the run waits, another worker executes the code again from its
/// beginning, and the recorded steps return their results without being executed. So the code between steps must do the
/// same each time: it must not read clocks, draw random numbers or ask servers. Use ``WorkflowRun/now()`` and
/// ``WorkflowRun/random()``, and put other such work into a step.
///
/// Inputs, arguments and results are stored as JSON. A `Decimal` or an integer that JSON's readers would round becomes
/// a text. A `Date` is written as seconds since 2001, and is also read from ISO 8601 with a time zone.
///
///     let refund = Workflow("refund") { (run, order: Order) in
///         let payment = try await run.step("find payment", .pure, with: order) { order, _ in
///             try await bank.payment(of: order)
///         }
///         try await run.step("pay back", .idempotent, with: payment) { payment, step in
///             try await bank.payBack(payment, key: step.idempotencyKey)
///         }
///         return payment.cents
///     }
///
/// Workers execute it after `AgentRuns.serve(in:workflows:agent:observe:)`.
public struct Workflow<Input: Codable & Sendable, Output: Codable & Sendable>: Sendable {
    /// The name under which runs are started, 1 to 200 bytes.
    public let name: String
    /// The limits for its runs, where their requests set none.
    public var limits: RunLimits = RunLimits()
    /// See ``refusals(_:)``.
    var refusalNames: Set<String> = []
    let body: @Sendable (WorkflowRun, Input) async throws -> Output
    /// Lets a test crash its worker at a step.
    package var aroundSteps: StepWrapper?

    public init(_ name: String, _ body: @escaping @Sendable (WorkflowRun, Input) async throws -> Output) {
        self.name = name
        self.body = body
    }

    /// A workflow without a result.
    // Code that could return a value or nothing returns the value.
    @_disfavoredOverload
    public init(
        _ name: String, _ body: @escaping @Sendable (WorkflowRun, Input) async throws -> Void
    ) where Output == NoResult {
        self.init(name) { run, input in
            try await body(run, input)
            return NoResult()
        }
    }

    package var program: RunProgram {
        var program = RunProgram(limits: limits) { driver, request in
            await CodeExecution.run(name, on: &driver, around: aroundSteps) { execution in
                await end(of: WorkflowRun(execution, context: request.context), request.input)
            }
        }
        program.kind.cleansUp = true
        return program
    }

    private func end(of run: WorkflowRun, _ input: String) async -> RunEnd {
        do {
            let output: Output = try await body(run, try Stored.input(input, as: Input.self))
            return RunEnd(.completed, reason: "completed", text: try Stored.text(output))
        } catch let next as WorkflowContinuation {
            // The new run would fail at once, and keep the events that wait.
            do { _ = try Stored.input(next.input, as: Input.self) } catch { return RunEnd(changed: "\(error)") }
            return RunEnd(continuingWith: next.input)
        } catch {
            if case RunError.changed = error { return RunEnd(changed: "\(error)") }
            return end(after: error, from: run.execution.origin(of: error))
        }
    }
}

/// Gets the name and the code of each attempt of a step, and must call that code.
package typealias StepWrapper = @Sendable (String, () async throws -> JSONValue) async throws -> JSONValue

/// The result of a workflow or a step that returns nothing.
public struct NoResult: Codable, Sendable, Hashable {
    public init() {}
}

/// How inputs and results are stored: as JSON, and a text as itself.
enum Stored {
    struct Mistake: Error, CustomStringConvertible {
        let description: String
    }

    static func text(_ value: some Encodable) throws -> String {
        let json = try JSONValue(recording: value)
        return json.string ?? json.text
    }

    static func input<Value: Decodable>(_ text: String, as type: Value.Type) throws -> Value {
        let isNil = text == "null" && type != String.self
        if !isNil, let text = text as? Value { return text }
        do { return try JSONValue.restore(text, as: type) } catch {
            // A UUID, a URL or a case of an enum is a text too, and was stored without quotes.
            if let value = try? JSONValue.string(text).restored(as: type) { return value }
            throw Mistake(description: "the input does not fit the workflow, which takes \(type) as JSON: \(error)")
        }
    }
}
