import HoldfastAgents
import HoldfastWorkflows

/// The streams of runs, and events into them.
extension BridgeSession {
    /// A request ends after so many bytes, so that events do not pile up for a client that does not read them.
    private static let streamWindow: Int = 256 << 10

    /// Output of an attempt or an execution that has ended is dropped.
    func emit(_ message: Fields) throws(BridgeError) {
        let part: StreamPart? =
            if let call = try message.optionalInteger("call") { peer.openCall(call)?.context.output } else {
                try executions.output(of: message)?.part(try message.optionalText("part"))
            }
        part?.emit(message)
    }

    func closePart(_ fields: Fields) async throws -> JSONValue {
        try await executions.output(of: fields)?.close(try fields.text("part"), isComplete: !fields.flag("cut"))
        return .null
    }

    /// - Returns: whether the stream is over. Otherwise the client asks again, after the last event that it got.
    func readStream(_ request: OpenRequest) async throws -> JSONValue {
        let fields: Fields = request.fields
        var (bytes, isOver): (Int, Bool) = (0, true)
        let (run, cursor): (String, String?) = (try fields.text("run"), try fields.optionalText("after"))
        func send(_ event: RunStreamEvent) -> Bool {
            bytes += peer.send(["id": .integer(request.id), "event": "stream", "data": event.forCustomers])
            if case .end = event.content { return false }
            isOver = bytes < Self.streamWindow
            return isOver
        }
        if fields.flag("so_far") {
            try await servers.runs().streamSoFar(of: run, after: cursor) { send($0) }
        } else {
            try await servers.runs().stream(of: run, after: cursor) { send($0) }
        }
        return .bool(isOver)
    }

    func sendToThread(_ fields: Fields) async throws -> JSONValue {
        .string(
            try await servers.runs().send(
                try fields.text("event"), fields["data"] ?? .null, orStart: try fields.runRequest(),
                key: try fields.optionalText("key"), by: person))
    }

    func sendEvent(_ fields: Fields) async throws -> JSONValue {
        .bool(
            try await servers.runs().send(
                try fields.text("name"), fields["data"] ?? .null, to: try fields.text("run"),
                key: try fields.optionalText("key"), by: person))
    }
}

extension RunStreamEvent {
    /// Clients pass streams on to browsers. The reason of a failure, also that of an undo, has tracebacks, paths and
    /// queries, which operators find in the run's report.
    fileprivate var forCustomers: JSONValue {
        guard case .end(let end) = content, var members = json.object else { return json }
        guard end.status == .failed || !end.notUndone.isEmpty else { return json }
        members["reason"] = .string(end.status.rawValue)
        return .object(members)
    }
}
