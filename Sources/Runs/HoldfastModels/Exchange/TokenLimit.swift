/// The limit of what a model can read. Servers have no common code for a longer request, only words.
package enum TokenLimit {
    /// The slots of llama-server share one cache. It says this also when other requests have filled that.
    static let fullCache: String = "Context size has been exceeded"

    private static let words = [
        "context length", "context size", "context window", "prompt is too long", "input is too long",
        "maximum prompt length", "maximum input length", "maximum number of tokens", "reduce the length",
        "too large to process", "must have less than", "context limit", "model token limit", "range of input length",
        "exceeds max length", "`inputs` tokens +", "maximum allowed input length", "maximum model length",
        "reduce your message size", "prompt token count", "maximum allowed token", "prompt too long",
        "tokens must be reduced",
    ]

    /// Whether a server refused a request with this message because it is too long for the model.
    package static func isReached(_ message: String) -> Bool {
        let message = message.lowercased()
        return words.contains { message.contains($0) }
    }
}
