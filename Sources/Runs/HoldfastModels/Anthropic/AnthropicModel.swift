public import HoldfastHTTP
public import HoldfastRuntime
public import Logging

/// A model behind Anthropic's Messages API.
///
/// Its signed thoughts travel with the calls of an answer, also through the journal of a durable run. Requests are
/// retried like those of ``OpenAIModel``.
public struct AnthropicModel: Model {
    /// The model's name, for example `claude-sonnet-4-5`.
    public var name: String
    /// The URL before `/messages`.
    public var baseURL: String
    /// Sent as `x-api-key`. Nil sends none.
    public var apiKey: APIKey?
    /// Whether the server streams its answer.
    public var streams = true
    public var retry = CallRetry()
    /// Sent with every request.
    public var headers: HTTPHeaders = [:]
    /// The longest silence of the server, see ``OpenAIModel/timeout``.
    public var timeout: Duration = .seconds(600)
    /// The most tokens of one answer, thoughts included. A model that cannot write so many gets its own limit.
    public var maxOutputTokens = 32_000
    /// More members of each request, such as `["thinking": ["type": "adaptive"]]`. See ``OpenAIModel/options``.
    public var options: [String: JSONValue] = [:]

    private let channel: ModelExchange.Channel
    private let dialects = Learned<AnthropicDialect>()
    private let ends: Learned<AnswerEnds> = Learned()

    public static let defaultBaseURL = "https://api.anthropic.com/v1"
    /// Besides the budget for thoughts, which must stay below the limit.
    private static let leastOutputTokens: Int = 4000

    public init(
        name: String, baseURL: String = defaultBaseURL, apiKey: APIKey? = nil, client: HTTPClient = HTTPClient(),
        runtime: any Runtime = LiveRuntime(), logger: Logger = Logger(label: "holdfast.agents.anthropic")
    ) {
        self.name = name
        self.baseURL = baseURL
        self.apiKey = apiKey
        channel = (client, runtime, logger)
    }

    public func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
        try await complete(request) { _ in }
    }

    public func complete(
        _ request: ModelRequest, onText: @escaping @Sendable (String) -> Void
    ) async throws(ModelError) -> ModelResponse {
        let names: ArgumentNames = ArgumentNames(request.tools)
        let options = ModelOptions(options)
        let request: ModelRequest = names.translate(try options.prepared(request))
        let exchange = ModelExchange(
            channel: channel, retry: retry, apiKey: apiKey, onRetry: request.onRetry,
            author: AnswerAuthor(model: name, baseURL: baseURL))
        var headers = headers
        headers["anthropic-version"] = headers["anthropic-version"] ?? "2023-06-01"
        if let apiKey { headers["x-api-key"] = apiKey.secret }
        let authorized = headers
        let place = "\(baseURL) \(name)"
        var dialect = dialects[place] ?? AnthropicDialect(baseURL: baseURL)
        var body: JSONValue = .null
        var limit: Int = maxOutputTokens
        let response: ModelResponse = try await exchange.ask(request, AnthropicAnswer(model: name), onText: onText) {
            request in
            let wire = AnthropicWire(model: name, streams: streams, outputLimit: limit, dialect: dialect)
            body = options.added(to: wire.body(request))
            return .toModel(
                baseURL, "/messages", authorized, body, streams: streams, silence: timeout,
                writer: AnthropicWire.writer(for: request))
        } check: { response in
            ends.whole(response, tools: request.tools, from: baseURL, retry)?.cut(at: body["max_tokens"])
        } learn: { status, message in
            if dialect.learn(status: status, refusal: message) {
                dialects[place] = dialect
                return true
            }
            // The limit counts against the context. A lower one is better than a shortened conversation.
            let thoughts: Int64 = body["thinking"]?["budget_tokens"]?.integer ?? 0
            guard Int64(limit / 2 - Self.leastOutputTokens) >= thoughts, body["max_tokens"] == .integer(Int64(limit)),
                TokenLimit.isReached(message), message.contains(String(limit))
            else { return false }
            limit /= 2
            return true
        }
        return names.translateBack(response)
    }
}
