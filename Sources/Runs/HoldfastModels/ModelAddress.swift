package import HoldfastHTTP
package import HoldfastRuntime

/// The APIs of models, by the names that people write before the model's name: `anthropic:claude-sonnet-4-5`.
package enum ModelAPI: String, Codable, Sendable, CaseIterable {
    case chatCompletions = "openai"
    case responses = "openai-responses"
    case messages = "anthropic"

    package var defaultBaseURL: String {
        switch self {
        case .chatCompletions, .responses: OpenAIModel.defaultBaseURL
        case .messages: AnthropicModel.defaultBaseURL
        }
    }

    /// The variable with the key of the maker's own server.
    package var keyVariable: String {
        switch self {
        case .chatCompletions, .responses: "OPENAI_API_KEY"
        case .messages: "ANTHROPIC_API_KEY"
        }
    }

    /// All forms in which people name a model.
    package static let forms = allCases.map { "\($0.rawValue):NAME" } + ["scripted:FILE"]
}

/// How to reach a model. Runs carry it, so it names the variable with the API key, and not the key.
package struct ModelAddress: Codable, Sendable, Hashable {
    package var api: ModelAPI
    package var name: String
    /// Nil for the API's maker.
    package var baseURL: String?
    /// Nil sends no key.
    package var keyVariable: String?
    package var streams: Bool?
    /// The longest silence of the server.
    package var timeout: Duration?
    /// More members of each request.
    package var options: [String: JSONValue]?

    package init(_ api: ModelAPI, _ name: String, baseURL: String? = nil, keyVariable: String? = nil) {
        self.api = api
        self.name = name
        self.baseURL = baseURL
        self.keyVariable = keyVariable
    }

    package func model(key: APIKey?, client: HTTPClient, runtime: any Runtime = LiveRuntime()) -> any Model {
        let url = baseURL ?? api.defaultBaseURL
        return switch api {
        case .chatCompletions:
            adjusted(OpenAIModel(name: name, baseURL: url, apiKey: key, client: client, runtime: runtime))
        case .responses:
            adjusted(OpenAIResponsesModel(name: name, baseURL: url, apiKey: key, client: client, runtime: runtime))
        case .messages:
            adjusted(AnthropicModel(name: name, baseURL: url, apiKey: key, client: client, runtime: runtime))
        }
    }

    private func adjusted(_ model: some AdjustableModel) -> any Model {
        var model = model
        model.streams = streams ?? model.streams
        model.timeout = timeout ?? model.timeout
        model.options = options ?? [:]
        return model
    }
}

/// The settings that the clients of all APIs have.
private protocol AdjustableModel: Model {
    var streams: Bool { get set }
    var timeout: Duration { get set }
    var options: [String: JSONValue] { get set }
}

extension OpenAIModel: AdjustableModel {}
extension OpenAIResponsesModel: AdjustableModel {}
extension AnthropicModel: AdjustableModel {}
