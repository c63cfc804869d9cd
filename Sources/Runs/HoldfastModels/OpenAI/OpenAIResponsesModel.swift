public import HoldfastHTTP
public import HoldfastRuntime
public import Logging

/// A model behind OpenAI's Responses API. Reasoning models keep their thoughts between tool calls there.
///
/// The server stores nothing. Its encrypted thoughts travel with the calls of an answer, also through the journal of a
/// durable run. Requests are retried like those of ``OpenAIModel``.
public struct OpenAIResponsesModel: Model {
    /// The model's name, for example `gpt-5`.
    public var name: String
    /// The URL before `/responses`. A query, such as Azure's `?api-version=…`, is kept.
    public var baseURL: String
    /// Sent as a bearer token, and to Azure as `api-key`. Nil sends none.
    public var apiKey: APIKey?
    /// Whether the server streams its answer.
    public var streams = true
    public var retry = CallRetry()
    /// Sent with every request.
    public var headers: HTTPHeaders = [:]
    /// The longest silence of the server, see ``OpenAIModel/timeout``.
    public var timeout: Duration = .seconds(600)
    /// More members of each request, such as `["reasoning": ["effort": "high"]]`. See ``OpenAIModel/options``.
    public var options: [String: JSONValue] = [:]

    private let channel: ModelExchange.Channel
    /// Members of requests that a server has refused.
    private let learned = Learned<ResponsesDialect>()

    public init(
        name: String, baseURL: String = OpenAIModel.defaultBaseURL, apiKey: APIKey? = nil,
        client: HTTPClient = HTTPClient(),
        runtime: any Runtime = LiveRuntime(), logger: Logger = Logger(label: "holdfast.agents.openai")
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
        let options = ModelOptions(options)
        let request = try options.prepared(request)
        let exchange = ModelExchange(
            channel: channel, retry: retry, apiKey: apiKey, onRetry: request.onRetry,
            author: AnswerAuthor(model: name, baseURL: baseURL))
        let dialect: OpenAIDialect = OpenAIDialect(baseURL: baseURL)
        let authorized = dialect.authorize(headers, apiKey)
        var known: ResponsesDialect = learned[baseURL] ?? ResponsesDialect()
        var body: JSONValue = .null
        return try await exchange.ask(request, ResponsesAnswer(model: name), onText: onText) { request in
            let wire = ResponsesWire(
                model: name, streams: streams, dialect: known, formatsLastAnswerOnly: dialect.formatsLastAnswerOnly)
            body = options.added(to: wire.body(request))
            return .toModel(
                baseURL, "/responses", authorized, body, streams: streams, silence: timeout, writer: request.writer)
        } check: { response in
            response.cut(at: body["max_output_tokens"], alsoText: true)
        } learn: { status, message in
            guard known.learn(status: status, refusal: message) else { return false }
            learned[baseURL] = known
            return true
        }
    }
}
