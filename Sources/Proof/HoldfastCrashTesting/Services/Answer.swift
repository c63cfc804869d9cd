import HoldfastAgents
import HoldfastHTTP

/// A whole HTTP response.
struct Answer: Sendable {
    var status: Int
    var headers: HTTPHeaders
    var body: [UInt8]

    var isSuccess: Bool { (200..<300).contains(status) }

    /// The JSON of the body: one value, or one for each server-sent event.
    var values: [JSONValue] {
        if let value = try? JSONValue(bytes: body) { return [value] }
        var decoder: ServerSentEventDecoder = ServerSentEventDecoder(limit: StandInServer.bodyLimit)
        return ((try? decoder.feed(body)) ?? []).compactMap { try? JSONValue(text: $0.data) }
    }
}

extension Answer {
    init(status: Int, type: String, body: [UInt8]) {
        self.init(status: status, headers: ["Content-Type": type], body: body)
    }

    init(status: Int = 200, json: JSONValue) { self.init(status: status, type: "application/json", body: json.bytes) }

    /// An error in a form that the SDKs of OpenAI and Anthropic both read.
    static func error(_ status: Int, _ message: String) -> Answer {
        let error: JSONValue = [
            "type": status < 500 ? "invalid_request_error" : "api_error", "message": .string(message),
        ]
        return Answer(status: status, json: ["type": "error", "error": error])
    }
}
