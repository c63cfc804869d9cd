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

    package func masked(by mask: SecretMask) -> ReportedTurn {
        let calls: [ToolCall] = response.calls.map {
            ToolCall(id: $0.id, tool: $0.tool, arguments: mask.masked($0.arguments))
        }
        let masked: ModelResponse = ModelResponse(
            text: response.text.map { mask.masked($0) }, calls: calls, finishReason: response.finishReason,
            usage: response.usage)
        return ReportedTurn(key: key, model: model, response: masked, cost: cost)
    }
}
