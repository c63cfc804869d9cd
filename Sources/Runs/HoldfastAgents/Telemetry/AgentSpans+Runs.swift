import HoldfastJobs
import HoldfastValues
import Tracing

extension AgentSpans {
    /// Runs `body` below the span that has started a run. On a worker, the span of the run's job does that.
    func continuing(_ trace: TraceCarrier?, _ body: () async throws -> RunExit) async throws -> RunExit {
        guard let tracer, let trace else { return try await body() }
        return try await ServiceContext.withValue(trace.context(tracer)) { try await body() }
    }

    /// The span is an error if the run fails or reaches a limit. A run that waits or is cancelled has not failed.
    func invoke(
        _ run: String, agent: String, thread: String?, by performer: RunPerformer, _ body: () async throws -> RunExit
    ) async throws -> RunExit {
        guard let tracer else { return try await body() }
        return try await Self.within(tracer, "invoke_agent \(agent)") { span in
            span.attributes["gen_ai.operation.name"] = "invoke_agent"
            span.attributes["gen_ai.provider.name"] = "holdfast"
            if case .agent(let agent) = performer { Self.describe(agent.model, span) }
            span.attributes["gen_ai.agent.name"] = agent
            span.attributes["gen_ai.conversation.id"] = thread ?? run
            span.attributes["holdfast.run.id"] = run
            let exit: RunExit = try await body()
            if case .over(let status) = exit, status == .failed || status == .stopped {
                Self.fail(span, kind: status.rawValue)
            }
            return exit
        }
    }
}
