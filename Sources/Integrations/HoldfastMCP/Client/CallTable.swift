import HoldfastAgents

/// What a program has been asked, and what its lines mean.
struct CallTable: Sendable {
    enum Event: Sendable, Hashable {
        case answer(id: Int64, Result<JSONValue, RPCError>)
        /// The server asks this client something.
        case question(id: JSONValue, method: String)
        case progress(JSONValue)
        /// News, an answer that nobody waits for any more, or a line that is no message.
        case nothing
        /// The server writes without end what nobody asked for.
        case flood
    }

    /// The most messages in a row that answer no request.
    static let unaskedLimit = 100_000
    /// The most lines in a row that are no messages. Some programs greet on standard output.
    static let garbageLimit = 1000

    private var lastID: Int64 = 0
    /// The open requests, each with the number of lines that had come before it.
    private var open: [Int64: Int] = [:]
    private var lines = 0
    private var unasked = 0
    private var garbage = 0
    /// How many lines had come when the last request was given up that had heard nothing.
    private var silentSince: Int?
    private(set) var toolChanges = 0

    /// Whether a request was given up, and no line has come since it was sent.
    var isSilent: Bool { silentSince == lines }

    mutating func begin() -> Int64 {
        lastID += 1
        open[lastID] = lines
        return lastID
    }

    /// Forgets a request whose answer is no longer wanted.
    mutating func giveUp(_ id: Int64) {
        if open.removeValue(forKey: id) == lines { silentSince = lines }
    }

    mutating func receive(_ line: [UInt8]) -> Event {
        lines += 1
        guard let json = try? JSONValue(bytes: line), let message = try? RPCMessage(json) else {
            garbage += 1
            return garbage > Self.garbageLimit ? .flood : .nothing
        }
        garbage = 0
        if case .response(.integer(let id), let result) = message, open.removeValue(forKey: id) != nil {
            unasked = 0
            return .answer(id: id, result)
        }
        unasked += 1
        if unasked > Self.unaskedLimit { return .flood }
        if case .request(let id, let method, _) = message { return .question(id: id, method: method) }
        if case .notification("notifications/progress", let parameters) = message { return .progress(parameters) }
        if case .notification("notifications/tools/list_changed", _) = message { toolChanges += 1 }
        return .nothing
    }
}

extension RPCMessage {
    /// The answer to a question of a server. This client can do nothing for a server but say that it lives.
    static func answer(to method: String, id: JSONValue) -> RPCMessage {
        if method == "ping" { return .response(id: id, .success([:])) }
        return .response(id: id, .failure(RPCError(.unknownMethod, "this client does not offer \(method)")))
    }
}
