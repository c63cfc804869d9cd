import Foundation

/// The limits of a model, learned from its address and its refusals.
struct AnthropicDialect: Sendable {
    /// See ``OpenAIDialect/formatsLastAnswerOnly``.
    let formatsLastAnswerOnly: Bool
    /// Members of a request that it does not know, or refuses because it thinks.
    private(set) var unknown: Set<String> = []
    /// The most tokens that it can write.
    private(set) var outputLimit: Int?
    /// See ``OpenAIDialect/needsThoughts``.
    private(set) var needsThoughts: Bool = false

    init(baseURL: String) {
        formatsLastAnswerOnly = URLComponents(string: baseURL)?.host?.lowercased().hasSuffix(".anthropic.com") == true
    }

    /// - Returns: whether another request may be accepted.
    mutating func learn(status: Int, refusal: String) -> Bool {
        guard status == 400 else { return false }
        // max_tokens: 32000 > 8192, which is the maximum allowed number of output tokens for …
        if let match = refusal.firstMatch(of: /max_tokens: \d+ > (\d+)/), let limit = Int(match.1), limit > 0,
            limit < outputLimit ?? .max
        {
            outputLimit = limit
            return true
        }
        if !needsThoughts, OpenAIDialect.wantsThoughts(refusal) {
            needsThoughts = true
            return true
        }
        let names = [
            "output_config": ["output_config", "output format", "tructured output"], "cache_control": [],
            "temperature": [],
        ]
        let refused = names.first { name, others in ([name] + others).contains { refusal.contains($0) } }
        return refused.map { unknown.insert($0.key).inserted } ?? false
    }
}
