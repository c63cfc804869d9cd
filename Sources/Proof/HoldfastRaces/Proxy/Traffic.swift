import NIOCore

/// Decides which bytes of the proxy's connections go on, and which wait for their caller's turn.
///
/// Only one caller runs at a time, because the other one waits for a request or a reply that is held here. So a request
/// on a connection of a shared pool belongs to the caller whose turn it is. If that is ever wrong, the run is still one
/// that a slow network could cause.
struct Traffic: Sendable {
    enum Side: Sendable { case client, server }

    enum Effect: Sendable {
        case write(ByteBuffer, to: Side, connection: Int)
        case close(Side, connection: Int)
    }

    struct Request: Sendable {
        /// Its place in the order of arrival.
        let number: Int
        let wire: WireRequest
        var owner: Racer?
        /// Its place in ``Traffic/events``, once it has had its turn.
        var event: Int?
    }

    struct Connection: Sendable {
        let server: ServerRole
        /// The only caller that has this address; nil for the address that both share.
        let caller: Racer?
        var decoder: any WireDecoder
        /// The caller that has used it last in this run.
        var user: Racer?
        var fromClient: ByteBuffer = .init()
        var fromServer: ByteBuffer = .init()
        var held: [Request] = []
        var unanswered: [Request] = []
        var heldReplies: (owner: Racer, bytes: ByteBuffer)?
        var isClientGone: Bool = false
    }

    var connections: [Int: Connection] = [:]
    var effects: [Effect] = []
    /// The first thing that a client has sent and that cannot be read.
    var refusal: RaceError?
    var events: [RunEvent] = []
    /// The callers that have started and not ended. All other traffic passes at once.
    var active: Set<Racer> = []
    var turn: Racer?
    /// The callers that wait for something that the proxy does not see, and so may wake by themselves.
    var silent: Set<Racer> = []
    private var requestCount: Int = 0

    mutating func open(_ id: Int, to server: ServerRole, for caller: Racer?) {
        let decoder: any WireDecoder = server == .postgres ? PostgresDecoder() : RedisDecoder()
        connections[id] = Connection(server: server, caller: caller, decoder: decoder)
    }

    mutating func receive(_ bytes: ByteBuffer, from side: Side, on id: Int) {
        let sender: Racer? = side == .client ? sender(on: id) : nil
        guard var connection = connections.removeValue(forKey: id) else { return }
        if side == .client {
            connection.fromClient.writeImmutableBuffer(bytes)
            readRequests(of: sender, &connection, id)
        } else {
            connection.fromServer.writeImmutableBuffer(bytes)
            readReplies(&connection, id)
        }
        connections[id] = connection
        forward(on: id)
    }

    mutating func closed(_ side: Side, on id: Int) {
        if side == .server {
            deliverReplies(on: id)
            connections[id] = nil
            return effects.append(.close(.client, connection: id))
        }
        refusal = refusal ?? connections[id]?.decoder.complaint
        connections[id]?.isClientGone = true
        forward(on: id)
    }

    /// Sends the requests at the front that need no turn, or have got it.
    mutating func forward(on id: Int) {
        guard var connection = connections.removeValue(forKey: id) else { return }
        var bytes: ByteBuffer?
        while let request = connection.held.first,
            request.wire.command == nil || request.event != nil || request.owner.map(active.contains) != true
        {
            connection.held.removeFirst()
            bytes.setOrWriteImmutableBuffer(request.wire.bytes)
            if connection.decoder.send(request.wire) { connection.unanswered.append(request) }
        }
        if let bytes { effects.append(.write(bytes, to: .server, connection: id)) }
        if connection.isClientGone, connection.held.isEmpty { effects.append(.close(.server, connection: id)) }
        connections[id] = connection
    }

    mutating func deliverReplies(on id: Int) {
        guard let replies = connections[id]?.heldReplies.take() else { return }
        effects.append(.write(replies.bytes, to: .client, connection: id))
    }

    private func sender(on id: Int) -> Racer? {
        if let caller = connections[id]?.caller { return active.contains(caller) ? caller : nil }
        guard let turn else { return nil }
        guard silent.contains(turn.other) else { return turn }
        let waitsElsewhere: Bool = connections.contains { other, connection in
            other != id && connection.caller == nil
                && (connection.held + connection.unanswered).contains { $0.owner == turn }
        }
        return waitsElsewhere || !active.contains(turn) ? turn.other : turn
    }

    private mutating func readRequests(of sender: Racer?, _ connection: inout Connection, _ id: Int) {
        connection.user = sender
        do {
            while let request = try connection.decoder.request(from: &connection.fromClient) {
                if case .local(let answer) = request.completion {
                    effects.append(.write(ByteBuffer(string: answer), to: .client, connection: id))
                    continue
                }
                requestCount += 1
                connection.held.append(Request(number: requestCount, wire: request, owner: sender))
                if let sender, request.command != nil { silent.remove(sender) }
            }
            connection.fromClient.discardReadBytes()
        } catch {
            refusal = refusal ?? error
            effects.append(.close(.client, connection: id))
        }
    }

    private mutating func readReplies(_ connection: inout Connection, _ id: Int) {
        let receiver: Racer? = connection.unanswered.first?.owner ?? connection.caller ?? connection.user
        var rest: ByteBuffer = connection.fromServer
        while let answers = connection.decoder.answers(from: &rest) {
            for answer in answers {
                if let event = connection.unanswered.removeFirst().event { events[event].answer = answer }
            }
        }
        let length: Int = connection.fromServer.readableBytes - rest.readableBytes
        guard length > 0, let bytes = connection.fromServer.readSlice(length: length) else { return }
        connection.fromServer.discardReadBytes()
        if connection.heldReplies != nil {
            connection.heldReplies?.bytes.writeImmutableBuffer(bytes)
        } else if let receiver, receiver != turn, active.contains(receiver) {
            connection.heldReplies = (receiver, bytes)
        } else {
            effects.append(.write(bytes, to: .client, connection: id))
        }
    }
}
