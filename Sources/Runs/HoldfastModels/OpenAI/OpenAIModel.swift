public import HoldfastHTTP
public import HoldfastRuntime
public import Logging

/// A model behind the OpenAI chat-completions API, which most model servers support.
///
/// A request has no effect but its cost, so it is retried: after a status such as 429 or 5xx, when the
/// connection fails, and when an answer takes too long. ``retry`` says how often. The wait is what the server's
/// `Retry-After` asks for, up to a limit, or else an exponential back-off with jitter. So are answers that are cut off,
/// and failures that the server reports inside an answer. A wrong request is not retried. An answer that breaks the
/// protocol is not retried either, because another one would cost the same and seldom help.
public struct OpenAIModel: Model {
    /// The model's name, for example `gpt-4.1-mini`.
    public var name: String
    /// The URL before `/chat/completions`. A query, such as Azure's `?api-version=…`, is kept.
    public var baseURL: String
    /// Sent as a bearer token, and to Azure as `api-key`. Nil sends none, which suits local servers.
    public var apiKey: APIKey?
    /// Whether the server streams its answer. Then a stalled server is noticed early, because no data arrives.
    public var streams: Bool
    public var retry: CallRetry
    /// Sent with every request.
    public var headers: HTTPHeaders
    /// The longest silence of the server, also before its answer begins. A large model on a small machine thinks for
    /// minutes. A whole answer may take an hour, or six times this time if that is longer.
    public var timeout: Duration = .seconds(600)
    /// More members of each request, such as `["reasoning_effort": "low"]`. One that would replace the conversation
    /// or the tools is refused.
    public var options: [String: JSONValue] = [:]

    private let channel: ModelExchange.Channel
    /// What was learned about the server at ``baseURL``.
    private let dialects = Learned<OpenAIDialect>()
    private let ends: Learned<AnswerEnds> = Learned()

    public static let defaultBaseURL = "https://api.openai.com/v1"

    public init(
        name: String, baseURL: String = defaultBaseURL, apiKey: APIKey? = nil, streams: Bool = true,
        retry: CallRetry = CallRetry(), headers: HTTPHeaders = [:], client: HTTPClient = HTTPClient(),
        runtime: any Runtime = LiveRuntime(), logger: Logger = Logger(label: "holdfast.agents.openai")
    ) {
        self.name = name
        self.baseURL = baseURL
        self.apiKey = apiKey
        self.streams = streams
        self.retry = retry
        self.headers = headers
        channel = (client, runtime, logger)
    }

    public func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
        try await complete(request) { _ in }
    }

    public func complete(
        _ request: ModelRequest, onText: @escaping @Sendable (String) -> Void
    ) async throws(ModelError) -> ModelResponse {
        let options = ModelOptions(options)
        let request = try options.prepared(request)
        let exchange = ModelExchange(
            channel: channel, retry: retry, apiKey: apiKey, onRetry: request.onRetry,
            author: AnswerAuthor(model: name, baseURL: baseURL))
        var dialect = dialects[baseURL] ?? OpenAIDialect(baseURL: baseURL)
        var body = JSONValue.null
        return try await exchange.ask(request, OpenAIStreamAssembler(), onText: onText) { request in
            body = options.added(to: OpenAIWire.body(request, model: name, streams: streams, dialect))
            return .toModel(
                baseURL, "/chat/completions", dialect.authorize(headers, apiKey), body, streams: streams,
                silence: timeout, writer: request.writer)
        } check: { response in
            ends.whole(response, tools: request.tools, from: baseURL, retry)?.cut(
                at: body["max_tokens"] ?? body["max_completion_tokens"])
        } learn: { status, message in
            guard dialect.learn(status: status, refusal: message, sent: body) else { return false }
            dialects[baseURL] = dialect
            return true
        }
    }
}
