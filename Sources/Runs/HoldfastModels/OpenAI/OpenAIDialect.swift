import Foundation
package import HoldfastHTTP

/// How the server at an address differs from OpenAI's own. Learned from the address, and from refusals.
package struct OpenAIDialect: Sendable {
    /// Azure takes the key in a header of its own.
    let isAzure: Bool
    /// Whether models can call tools although the form of their last answer is given. Ollama, vLLM and llama-server let
    /// them write nothing but that form, so that they never call a tool. Gemini refuses such requests.
    let formatsLastAnswerOnly: Bool
    /// The parameter that limits the answer's length. OpenAI's newer models refuse `max_tokens`. Most other servers
    /// know nothing else: Mistral refuses `max_completion_tokens`, and Ollama ignores it.
    private(set) var outputLimit: String
    /// Parameters that the server has refused. An answer can do without them.
    private(set) var unknown: Set<String> = []
    /// DeepSeek wants thoughts in every earlier answer, also in those of other models.
    private(set) var needsThoughts: Bool = false
    /// Gemini wants a signature with the first call of each answer.
    private(set) var needsSignatures: Bool = false
    /// Bedrock, Databricks and Kimi refuse an empty text beside calls. Others refuse a message without one.
    private(set) var refusesEmptyText: Bool = false

    /// Whether a refusal in any of the APIs says so.
    static func wantsThoughts(_ refusal: String) -> Bool {
        refusal.contains(
            /mode must be passed back|reasoning.content.*(passed back|missing)|[Mm]issing .?reasoning.content/)
    }

    package init(baseURL: String) {
        let host = URLComponents(string: baseURL)?.host?.lowercased() ?? ""
        isAzure = [".azure.com", ".azure.us", ".azure.cn", ".azure-api.net"].contains(where: host.hasSuffix)
        formatsLastAnswerOnly = isAzure || host.hasSuffix(".openai.com")
        outputLimit = formatsLastAnswerOnly ? "max_completion_tokens" : "max_tokens"
    }

    /// Changes the dialect after a refusal that names a parameter.
    /// - Returns: whether another request may be accepted.
    mutating func learn(status: Int, refusal: String, sent body: JSONValue) -> Bool {
        guard [400, 422].contains(status) else { return false }
        if body[outputLimit] != nil, !hasSwitchedLimit, refusal.contains(outputLimit) {
            hasSwitchedLimit = true
            outputLimit = outputLimit == "max_tokens" ? "max_completion_tokens" : "max_tokens"
            return true
        }
        if !needsThoughts, Self.wantsThoughts(refusal) {
            needsThoughts = true
            return true
        }
        if !needsSignatures, refusal.contains("thought_signature") {
            needsSignatures = true
            return true
        }
        if !refusesEmptyText, refusal.contains(/text (content|field).*(empty|blank|whitespace)/) {
            refusesEmptyText = true
            return true
        }
        let refused = Self.optional.first { body[$0] != nil && refusal.contains($0) }
        return refused.map { unknown.insert($0).inserted } ?? false
    }

    private var hasSwitchedLimit = false
    /// Models that think refuse any temperature but their own.
    private static let optional = ["stream_options", "parallel_tool_calls", "temperature", "response_format"]

    /// The header with the key.
    package func authorize(_ headers: HTTPHeaders, _ key: APIKey?) -> HTTPHeaders {
        var headers = headers
        if let key { headers[isAzure ? "api-key" : "Authorization"] = isAzure ? key.secret : "Bearer \(key.secret)" }
        return headers
    }
}
