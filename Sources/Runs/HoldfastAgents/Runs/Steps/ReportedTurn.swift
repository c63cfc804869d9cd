import Tracing

/// An answer of a model that a workflow's code has asked by itself, as agent frameworks do.
public struct ReportedTurn: Sendable, Hashable {
    /// Every execution of the code reports the turn under this key, and the journal has it once.
    public let key: String
    public let model: String
    public let response: ModelResponse
    /// Nil if the model has no price.
    public let cost: Double?

    package init(key: String, model: String, response: ModelResponse, cost: Double?) {
        (self.key, self.model, self.response, self.cost) = (key, model, response, cost)
    }

    func masked(by mask: SecretMask) -> ReportedTurn {
        let calls: [ToolCall] = response.calls.map {
            ToolCall(id: $0.id, tool: $0.tool, arguments: mask.masked($0.arguments))
        }
        let masked: ModelResponse = ModelResponse(
            text: response.text.map { mask.masked($0) }, calls: calls, finishReason: response.finishReason,
            usage: response.usage)
        return ReportedTurn(key: key, model: model, response: masked, cost: cost)
    }

    /// The request is over by now, so its span has the tokens but no duration.
    func trace() {
        let tracer: any Tracer = InstrumentationSystem.tracer
        if tracer is NoOpTracer { return }
        let span: any Span = tracer.startAnySpan("chat \(model)", context: .current ?? .topLevel, ofKind: .client)
        span.attributes["gen_ai.operation.name"] = "chat"
        span.attributes["gen_ai.request.model"] = model
        span.attributes["gen_ai.usage.input_tokens"] = response.usage.input
        span.attributes["gen_ai.usage.output_tokens"] = response.usage.output
        span.attributes["gen_ai.usage.cache_read.input_tokens"] = response.usage.cacheRead
        span.end()
    }
}
