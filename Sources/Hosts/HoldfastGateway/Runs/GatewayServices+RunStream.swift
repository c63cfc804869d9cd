import HTTPTypes
import HoldfastAgents
import HoldfastResources
import Hummingbird
import NIOCore

/// The routes for what a run emits, and for the events that it receives.
extension GatewayServices {
    private static let cursorSchema: JSONSchema = .string(
        length: 0...100, description: "The cursor of the last event that the client has.")

    var runStreamEndpoints: [Endpoint] {
        var stream: Endpoint = Endpoint(
            .get, "/v1/runs/{run}/stream", .read, group: "runs", name: "read_stream",
            "Sends the text and the events that a run emits, its questions and its end, as server-sent events. A "
                + "WebSocket on this path gets the same JSON, and takes the commands of /socket.",
            parameters: [
                .init(name: "after", schema: Self.cursorSchema), .view,
                .init(name: "Last-Event-ID", schema: Self.cursorSchema, isHeader: true),
            ],
            answers: [
                .init(
                    status: .ok,
                    description: "Events of the types text, custom, void, question, decision, gap, reset and end. The "
                        + "id of each is its cursor.", content: ("text/event-stream", ["type": "string"])),
                .init(status: .noContent, description: "The run is over, and the client has all events."),
            ], handle: readStream)
        stream.visit = visitStream
        let send: Endpoint = Endpoint(
            .post, "/v1/runs/{run}/events/{event}", .run, group: "runs", name: "send_event",
            "Sends an event to a run, with the body as its data. The run keeps it until its code receives it.",
            parameters: [
                .idempotencyKey,
                .init(
                    name: "webhook-id", schema: .string(length: 1...300, description: "Stands in for Idempotency-Key."),
                    isHeader: true),
                .init(
                    name: "key", schema: .string(length: 1...300, description: "Stands in for both headers.")),
            ], body: .anyJSON,
            answers: [
                .json(
                    .record("SentEvent", ["new": .anyFlag]),
                    "`new` is false if the run already had an event with this name and key.")
            ], handle: sendEvent)
        return [stream.showingOwnRuns, send]
    }

    @Sendable private func sendEvent(_ call: Call) async throws -> Response {
        let key: String? = try call.idempotencyKey?.text ?? call.text("webhook-id") ?? call.text("key")
        let isNew: Bool = try await runs.send(call["event"], call.body, to: call["run"], key: key, by: call.caller.name)
        return Response(json: ["new": .bool(isNew)])
    }

    @Sendable private func readStream(_ call: Call) async throws -> Response {
        // A browser connects again after the end of a stream, until it gets this answer.
        if try await runs.isStreamOver(of: call["run"], after: call.cursor) { return Response(status: .noContent) }
        let place: OpenStreams.Place = try streams.open(for: call)
        return Response(
            status: .ok, headers: [.contentType: "text/event-stream", .proxyBuffering: "no"],
            body: ResponseBody { writer in
                try await place.writing { try await writer.write(ByteBuffer(string: "retry: 1000\n\n")) }
                try await followStream(call) { events in
                    let lines: [String] = events.map {
                        "id: \($0.cursor)\nevent: \($0.kind)\ndata: \($0.shown(to: call).text)\n\n"
                    }
                    let bytes: ByteBuffer = ByteBuffer(string: events.isEmpty ? ":\n\n" : lines.joined())
                    try await place.writing { try await writer.write(bytes) }
                }
                try await writer.finish(nil)
            })
    }

    @Sendable private func visitStream(_ call: Call) async throws -> WebChannel.Visit {
        // A missing run and a wrong cursor are refused before the upgrade.
        _ = try await runs.isStreamOver(of: call["run"], after: call.cursor)
        return try serveSocket(call) { socket, place in
            try await followStream(call) { events in
                let texts: [ByteBuffer] = events.map { ByteBuffer(string: $0.shown(to: call).text) }
                try await place.writing { try await texts.isEmpty ? socket.ping() : socket.send(texts) }
            }
        }
    }

    /// - Parameter send: Gets no events when the client needs a sign of life.
    private func followStream(_ call: Call, _ send: ([RunStreamEvent]) async throws -> Void) async throws {
        try await runs.streamBatches(of: call["run"], after: call.cursor, heartbeat: limits.heartbeat) { events in
            try await send(events)
            return true
        }
    }
}

extension Call {
    /// A browser that reconnects repeats its first URL, so the header is the newer one.
    fileprivate var cursor: String? { text("Last-Event-ID") ?? text("after") }
}

extension RunStreamEvent {
    /// An end user learns neither who has decided, nor why a run has failed.
    fileprivate func shown(to call: Call) -> JSONValue {
        guard call.isBrief, var members = json.object else { return json }
        members.removeValue(forKey: "by")
        if case .end = content { members.removeValue(forKey: "reason") }
        return .object(members)
    }
}
