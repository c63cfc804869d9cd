package import Tracing

/// The spans of agents, by OpenTelemetry's conventions for generative AI:
/// https://opentelemetry.io/docs/specs/semconv/gen-ai. They do not contain the texts of people, models and tools.
///
/// - `invoke_agent NAME` around each activation of a run, with `gen_ai.conversation.id`, the thread or the run.
/// - `chat MODEL` around each request to a model, with its tokens.
/// - `execute_tool NAME` around each call. The spans of locks and jobs that the call uses are its children.
///
/// All activations of a durable run belong to one trace.
package struct AgentSpans: Sendable {
    /// Nil if tracing is off.
    package let tracer: (any Tracer)?

    init(_ tracer: any Tracer) { self.tracer = tracer is NoOpTracer ? nil : tracer }

    /// Uses the tracer of the process at the time of this call.
    package static var system: AgentSpans { AgentSpans(InstrumentationSystem.tracer) }

    /// - Parameter onText: Nil if nobody reads the answer while it is written.
    package func complete(
        _ request: ModelRequest, by model: any Model, onText: (@Sendable (String) -> Void)?
    ) async throws(ModelError) -> ModelResponse {
        func ask() async throws(ModelError) -> ModelResponse {
            guard let onText else { return try await model.complete(request) }
            return try await model.complete(request, onText: onText)
        }
        // Each of its models gets a span of its own.
        if model is FallbackModel { return try await ask() }
        guard let tracer else { return try await ModelMeters.count(ask) }
        let span: any Span = tracer.startAnySpan(
            "chat \(ModelIdentity(model).name)", context: .current ?? .topLevel, ofKind: .client)
        defer { span.end() }
        span.attributes["gen_ai.operation.name"] = "chat"
        Self.describe(model, span)
        do {
            let response = try await ModelMeters.count(ask)
            span.attributes["gen_ai.usage.input_tokens"] = response.usage.input
            span.attributes["gen_ai.usage.output_tokens"] = response.usage.output
            span.attributes["gen_ai.usage.cache_read.input_tokens"] = response.usage.cacheRead
            span.attributes["gen_ai.usage.cache_creation.input_tokens"] = response.usage.cacheWrite
            return response
        } catch {
            Self.fail(span, error)
            throw error
        }
    }

    package static func describe(_ model: any Model, _ span: any Span) {
        let identity: ModelIdentity = ModelIdentity(model)
        span.attributes["gen_ai.provider.name"] = identity.provider
        span.attributes["gen_ai.request.model"] = identity.name
    }

    package func execute<Value>(
        _ call: ToolCall, _ context: ToolContext, _ body: () async throws -> Value
    ) async throws -> Value {
        guard let tracer else { return try await body() }
        return try await Self.within(tracer, "execute_tool \(call.tool)") { span in
            span.attributes["gen_ai.operation.name"] = "execute_tool"
            span.attributes["gen_ai.tool.name"] = call.tool
            span.attributes["gen_ai.tool.call.id"] = call.id
            span.attributes["gen_ai.tool.type"] = "function"
            span.attributes["holdfast.call.key"] = context.idempotencyKey
            span.attributes["holdfast.call.attempt"] = context.attempt
            return try await body()
        }
    }

    /// Runs `body` within a span. Spans that `body` starts become its children.
    package static func within<Value>(
        _ tracer: any Tracer, _ name: String, _ body: (any Span) async throws -> Value
    ) async throws -> Value {
        let span: any Span = tracer.startAnySpan(name, context: .current ?? .topLevel, ofKind: .internal)
        defer { span.end() }
        return try await ServiceContext.withValue(span.context) {
            do { return try await body(span) } catch {
                fail(span, error)
                throw error
            }
        }
    }

    /// The text of an error may quote a tool's answer or the conversation, so the span gets only its kind.
    private static func fail(_ span: any Span, _ error: any Error) {
        let kind: String
        switch error {
        // The call goes on later, or on another worker.
        case is ToolWait, is CancellationError, ModelError.cancelled: return
        case let error as ToolError: kind = error.outcome == .notApplied ? "refused" : "outcome_unknown"
        case ModelError.refused(let status, _, _): kind = String(status)
        default: kind = "\(type(of: error))"
        }
        fail(span, kind: kind)
    }

    package static func fail(_ span: any Span, kind: String) {
        span.attributes["error.type"] = kind
        span.setStatus(SpanStatus(code: .error))
    }
}
