public import HoldfastRuntime
public import Logging

/// A model with tools, in a loop: the model asks for tool calls and gets their results, until it answers without a
/// call.
///
/// The model is told about unknown tools, wrong arguments and failed calls, and can correct itself a limited number of
/// times. Every call has an idempotency key made of its position in the run. So a run that is executed again under the
/// same id commits no effect twice.
public struct Agent: Sendable {
    public var model: any Model
    public var tools: ToolSet
    /// The system message. Nil sends none.
    public var instructions: String?
    public var limits: AgentLimits
    /// The schema of the last answer. The model gets it, and is asked again when its answer does not fit. Nil accepts
    /// any text.
    public var output: JSONSchema?
    /// What a durable run remembers of the earlier runs of its thread.
    public var memory = AgentMemory()
    /// The price of the model, for ``AgentLimits/cost``.
    public var price: ModelPrice?
    /// How many durable runs of this agent all workers together execute at once.
    public var concurrency: RunConcurrency = RunConcurrency()
    /// How often the durable runs of all workers together may ask the model.
    public var modelRate: ModelRate?
    /// How long ended durable runs of this agent are kept, and how many.
    public var retention: RunRetention = RunRetention()
    /// Frees what the tools hold for a durable run that has ended.
    package var release: (@Sendable (_ run: String) async -> Void)?
    let runtime: any Runtime
    private let logger: Logger

    public init(
        model: any Model, tools: ToolSet = .empty, instructions: String? = nil, limits: AgentLimits = AgentLimits(),
        runtime: any Runtime = LiveRuntime(), logger: Logger = Logger(label: "holdfast.agents")
    ) {
        self.model = model
        self.tools = tools
        self.instructions = instructions
        self.limits = limits
        self.runtime = runtime
        self.logger = logger
    }

    /// Runs until the model is done or a limit is reached. The result says which.
    ///
    /// - Parameters:
    ///   - runID: 1 to 200 bytes; nil chooses a random id. Pass the same id to execute a run again.
    ///   - history: The messages of earlier runs, oldest first.
    ///   - observe: Called at every step as it happens. It must not block.
    /// - Throws: `AgentError` when the model fails or the task is cancelled. A cancelled run first waits for its calls
    ///   to return.
    public func run(
        _ prompt: String, runID: String? = nil, history: [Message] = [],
        observe: @escaping @Sendable (AgentEvent) -> Void = { _ in }
    ) async throws(AgentError) -> AgentResult {
        let runID = runID ?? runtime.randomHex(bytes: 16)
        guard (1...RunNames.longestID).contains(runID.utf8.count) else {
            throw AgentError(kind: .badRunID(runID), steps: [])
        }
        let opening = (instructions.map { [Message.system($0)] } ?? []) + history + [.user(prompt)]
        var loop = AgentLoop(runID: runID, messages: opening, tools: tools, limits: limits, output: output)
        let deadline = runtime.now.advanced(by: limits.time)
        let runner = ToolRunner(runtime: runtime, timeLimit: limits.time, deadline: deadline, observe: observe)
        var action = loop.start()
        while true {
            switch action {
            case .ask:
                observe(.modelAsked(turn: loop.turn, messages: loop.messages.count))
                guard let response = try await ask(&loop, deadline) else {
                    return finish(loop, .timeLimit(limits.time), observe)
                }
                observe(.modelAnswered(turn: loop.turn, response))
                action = loop.answered(response)
                for refusal in loop.refusals {
                    observe(.toolFailed(refusal.call, refusal.context, message: refusal.message))
                }
            case .call(let batches):
                let outcomes = await runner.run(batches, limits)
                var layouts: [Int: JSONLayout] = [:]
                for call in batches.joined() {
                    guard case .succeeded(let result)? = outcomes[call.context.index] else { continue }
                    layouts[call.context.index] = call.tool.resultSource?.layout(of: result)
                }
                action = loop.called(outcomes, layouts: layouts)
                if Task.isCancelled { throw AgentError(kind: .cancelled, steps: loop.steps) }
                if case .ask = action, runtime.now >= deadline { action = .stop(.timeLimit(limits.time)) }
            case .stop(let reason): return finish(loop, reason, observe)
            }
        }
    }

    /// - Returns: nil when the time limit of the run passes first.
    private func ask(_ loop: inout AgentLoop, _ deadline: Instant) async throws(AgentError) -> ModelResponse? {
        while true {
            let request = request(loop.messages, loop, attachments: loop.attachments)
            let model = model
            let raced = await runtime.race(until: deadline) { () async -> Result<ModelResponse, ModelError> in
                do throws(ModelError) {
                    return .success(try await AgentSpans.system.complete(request, by: model, onText: nil))
                } catch {
                    return .failure(error)
                }
            }
            switch raced.value {
            case .success(let response): return WrittenJSON.found(in: response, request)
            case .failure where raced.isLate: return nil
            case .failure(.cancelled): throw AgentError(kind: .cancelled, steps: loop.steps)
            case .failure(let error):
                guard error.isTooLong, let bytes = loop.lowerResultLimit else {
                    throw AgentError(kind: .model(error), steps: loop.steps)
                }
                loop.shortenResults(to: bytes)
            }
        }
    }

    /// The next request to the model after these messages.
    /// - Parameter echoes: Those of earlier runs.
    func request(
        _ messages: [Message], _ loop: AgentLoop, attachments: [ModelAttachment], echoes: TextEchoes = TextEchoes()
    ) -> ModelRequest {
        var request = ModelRequest(messages: messages, tools: loop.offered(tools).tools)
        request.attachments = attachments.newest
        request.output = output
        request.echoes = echoes.adding(loop.steps)
        return request
    }

    private func finish(
        _ loop: AgentLoop, _ reason: StopReason, _ observe: @Sendable (AgentEvent) -> Void
    ) -> AgentResult {
        let result = AgentResult(
            runID: loop.runID, stopReason: reason, text: loop.steps.last?.response.text, messages: loop.messages,
            steps: loop.steps, usage: loop.usage)
        logger.debug("run \(loop.runID) ended after \(loop.steps.count) turns: \(reason)")
        observe(.finished(result))
        return result
    }
}
