extension ModelResponse {
    /// The answer, marked as cut if it has used up the limit of tokens that was sent.
    ///
    /// vLLM reports a normal end although the limit has cut a call, and completes its arguments with `{}`.
    ///
    /// - Parameter alsoText: Whether the server hides that for texts too, as Ollama's Responses API does.
    func cut(at limit: JSONValue?, alsoText: Bool = false) -> ModelResponse {
        var response: ModelResponse = self
        if Int64(usage.output) == limit?.integer, finishReason == .toolCalls || alsoText && finishReason == .stop {
            response.finishReason = .length
        }
        return response
    }
}
