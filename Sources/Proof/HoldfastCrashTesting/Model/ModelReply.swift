import HoldfastAgents

/// An answer of a model, before it gets the form of an API.
struct ModelReply: Sendable {
    struct Call: Sendable {
        var id: String
        var tool: String
        /// JSON.
        var arguments: String
    }

    var id: String
    var text: String?
    var calls: [Call] = []
    /// Whether the task ends with this answer.
    var isFinal: Bool = false

    /// For people.
    var summary: String {
        calls.isEmpty
            ? "says \"\(text ?? "")\"" : "calls " + calls.map { "\($0.tool) (\($0.id))" }.joined(separator: ", ")
    }

    /// The answer in the form that the request asks for.
    func answer(to request: JSONValue, api: ModelAPI) -> Answer {
        let model: JSONValue = request["model"] ?? "stand-in"
        guard request["stream"] == true else {
            return switch api {
            case .chatCompletions: Answer(json: chatCompletion(model: model))
            case .responses: Answer(json: response(model: model))
            case .messages: Answer(json: message(model: model))
            }
        }
        let events: [JSONValue] =
            switch api {
            case .chatCompletions:
                chatChunks(model: model, hasUsage: request["stream_options"]?["include_usage"] == true)
            case .responses: responseEvents(model: model)
            case .messages: messageEvents(model: model)
            }
        let lines: [String] = events.map {
            ($0["type"]?.string.map { "event: \($0)\n" } ?? "") + "data: \($0.text)\n\n"
        }
        let end: String = api == .chatCompletions ? "data: [DONE]\n\n" : ""
        return Answer(status: 200, type: "text/event-stream", body: Array((lines.joined() + end).utf8))
    }

    /// A text in two pieces, so that a program has to join what is streamed.
    static func pieces(_ text: String) -> [JSONValue] {
        [text.prefix(text.count / 2), text.dropFirst(text.count / 2)].map { .string(String($0)) }
    }
}

extension JSONValue {
    /// The same object with these members added or replaced.
    func with(_ members: [String: JSONValue]) -> JSONValue { .object((object ?? [:]).merging(members) { $1 }) }
}
