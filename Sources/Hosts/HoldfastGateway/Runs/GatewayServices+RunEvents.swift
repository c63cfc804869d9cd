import HTTPTypes
import HoldfastAgents
import HoldfastRuntime
import Hummingbird
import NIOCore

/// The routes that read a run's journal. Each entry has a number, and a client continues after the last number that it
/// has seen, at this gateway or another one.
extension GatewayServices {
    var runEventEndpoints: [Endpoint] {
        [
            Endpoint(
                .get, "/v1/runs/{run}/journal", .read, group: "runs", name: "read_journal",
                "Reads the entries of a run's journal after a number. With `wait` it answers when there is one.",
                parameters: [.after, .init(name: "limit", schema: .integer(1...500, default: 100)), .wait, .view],
                answers: [
                    .json(
                        [
                            "title": "JournalPage", "type": "object", "required": ["entries", "next", "over"],
                            "properties": [
                                "entries": ["type": "array", "items": RunEntry.schema],
                                "next": ["type": "integer", "description": "`after` of the next request."],
                                "over": ["type": "boolean", "description": "Whether no more entries will come."],
                            ],
                        ], "The entries, oldest first. Fewer than `limit` if they are long.")
                ], handle: journal
            ).showingOwnRuns,
            Endpoint(
                .get, "/v1/runs/{run}/events", .read, group: "runs", name: "stream_events",
                "Sends the entries of a run's journal as server-sent events until the run is over.",
                parameters: [
                    .after, .text, .view, .init(name: "Last-Event-ID", schema: .integer(0...Int64.max), isHeader: true),
                ],
                answers: [
                    .init(
                        status: .ok, description: "Events. The id of each is the number of its entry.",
                        content: ("text/event-stream", ["type": "string"])),
                    .init(status: .noContent, description: "The run is over, and the client has all entries."),
                ], handle: events
            ).showingOwnRuns,
        ]
    }

    @Sendable private func journal(_ call: Call) async throws -> Response {
        let (run, after, limit) = (call["run"], call.integer("after") ?? 0, call.integer("limit") ?? 100)
        var (entries, isLast) = try await runs.page(of: run, after: after, limit: limit, bytes: limits.journalBytes)
        if let wait = call.wait, entries.isEmpty, try await !isOver(run, after: after) {
            let reader = feed.reader(of: run)
            let deadline = runtime.now.advanced(by: min(wait, limits.longestWait))
            repeat {
                _ = await reader.next(atMost: runtime.now.duration(to: deadline))
                try Task.checkCancellation()
                entries = Array(try await reader.entries(after: after).prefix(limit))
            } while entries.isEmpty && !reader.isOver(after: after) && runtime.now < deadline
            isLast = entries.count < limit
        }
        let next = entries.last?.number ?? after
        // In this order: an entry that comes in between is then read by the next request.
        let isOver = isLast ? try await isOver(run, after: next) : false
        var body = ByteBuffer(string: "{\"entries\":[")
        for (index, entry) in entries.enumerated() {
            if index > 0 { body.writeString(",") }
            body.writeImmutableBuffer(entry.shown(to: call).json)
        }
        body.writeString("],\"next\":\(next),\"over\":\(isOver)}")
        return Response(status: .ok, headers: [.contentType: "application/json"], body: ResponseBody(byteBuffer: body))
    }

    /// Whether a run has ended, with no entry after this number.
    private func isOver(_ run: String, after number: Int) async throws -> Bool {
        if let known = feed.isOver(run, after: number) { return known }
        guard let info = try await runs.info(run) else { throw noRun(run) }
        guard info.status.isOver else { return false }
        return try await runs.entries(of: run, after: number, limit: 1).isEmpty
    }

    @Sendable private func events(_ call: Call) async throws -> Response {
        let run = call["run"]
        let after = max(call.integer("after") ?? 0, call.integer("Last-Event-ID") ?? 0)
        // A browser connects again after the end of a stream, until it gets this answer.
        if try await isOver(run, after: after) { return Response(status: .noContent) }
        let place = try streams.open(for: call)
        return Response(
            status: .ok, headers: [.contentType: "text/event-stream", .proxyBuffering: "no"],
            body: ResponseBody { writer in
                try await place.writing { try await writer.write(ByteBuffer(string: "retry: 1000\n\n")) }
                try await follow(call, after: after) { news in
                    let bytes = news.events
                    try await place.writing { try await writer.write(bytes) }
                }
                try await writer.finish(nil)
            })
    }

    /// A message to a client that follows a run.
    enum RunNews: Sendable {
        /// At least one.
        case entries([SentEntry])
        /// A piece of the model's answer.
        case text(String)
        /// A sign of life, which also finds out whether the client is still there.
        case nothing

        /// In the form of server-sent events.
        fileprivate var events: ByteBuffer {
            switch self {
            case .entries(let entries):
                var bytes = entries[0].event
                for entry in entries.dropFirst() { bytes.writeImmutableBuffer(entry.event) }
                return bytes
            case .text(let text): return ByteBuffer(string: "event: text\ndata: \(JSONValue.string(text).text)\n\n")
            case .nothing: return ByteBuffer(string: ":\n\n")
            }
        }
    }

    /// Passes on entries and pieces of text as they come, until the run is over.
    func follow(
        _ call: Call, after: Int, _ tell: (RunNews) async throws -> Void
    ) async throws {
        let reader = feed.reader(of: call["run"], wantsText: call.flag("text"))
        var last = after
        while true {
            let text = await reader.next()
            try Task.checkCancellation()
            if !text.isEmpty { try await tell(.text(text)) }
            var isSilent = text.isEmpty
            while true {
                let entries = try await reader.entries(after: last)
                guard let newest = entries.last else { break }
                try await tell(.entries(entries.map { $0.shown(to: call) }))
                last = newest.number
                isSilent = false
            }
            if reader.isOver(after: last) { return }
            if isSilent { try await tell(.nothing) }
        }
    }
}

extension Endpoint.Parameter {
    static let text = Endpoint.Parameter(
        name: "text", schema: .boolean(description: "Whether to send answers piece by piece."))
}
