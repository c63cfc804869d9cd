import HoldfastHTTP
import LocalHTTPServer

@testable import HoldfastAgents

/// A model's server that answers requests as a test says, one after the other.
enum PlayedServer {
    typealias Answer = @Sendable (LocalRequest, LocalResponder) async throws -> Void

    /// - Parameter body: Gets the server's URL and the bodies of all requests so far.
    static func run(
        _ answers: [Answer], _ body: @Sendable (String, HTTPClient, CallLog) async throws -> Void
    ) async throws {
        let log = CallLog()
        try await LocalHTTPServer.run { request, responder in
            let index = log.all.count
            log.add(request.text)
            guard answers.indices.contains(index) else { return try await responder.answer(418, [], "no more") }
            try await answers[index](request, responder)
        } _: { server in
            try await withClient { try await body(server.url + "/v1", $0, log) }
        }
    }

    static func sends(_ status: Int, _ text: String) -> Answer {
        { _, responder in try await responder.answer(status, [("content-type", "application/json")], text) }
    }

    /// A stream of events, which is cut after them if `isCut` is true.
    static func streams(_ events: [String], isCut: Bool = false) -> Answer {
        { _, responder in
            try await responder.head(200, [("content-type", "text/event-stream")])
            for event in events { try await responder.chunk("event: x\ndata: \(event)\n\n") }
            if isCut { try await responder.cut() } else { try await responder.end() }
        }
    }
}

extension ModelResponse {
    /// The answer after it was written to a run's journal and read again.
    func journalled() throws -> ModelResponse {
        let json = try JSONValue(text: RunEvent.answered(self, heard: 0).json.text)
        guard case .answered(let read, _) = try RunEvent(kind: "answered", json: json) else {
            throw Unexpected(json)
        }
        return read
    }

    /// The conversation after this answer, with `results` for its calls.
    func continued(_ earlier: [Message], _ results: [String]) -> [Message] {
        earlier + [.assistant(text: text, calls: calls)]
            + zip(calls, results).map { .tool(callID: $0.id, content: $1) }
    }
}
