/// The side of the traffic that a run steers.
extension Traffic {
    /// A request that a server has got and not answered.
    struct Outstanding: Sendable {
        let request: Request
        let server: ServerRole
        let backend: Int32?
    }

    /// The oldest such request of each connection, if it is a caller's.
    var outstanding: [Outstanding] {
        connections.values.compactMap { connection in
            guard let request = connection.unanswered.first, request.owner != nil else { return nil }
            return Outstanding(request: request, server: connection.server, backend: connection.decoder.backend)
        }
    }

    /// The command that the caller's next step sends; nil if that step delivers a reply, or if there is none.
    func nextCommand(of caller: Racer) -> RunEvent? {
        guard !hasReplies(for: caller), let id = nextConnection(of: caller), let connection = connections[id] else {
            return nil
        }
        return connection.held[0].wire.command.map { RunEvent(caller, .command($0, connection.server)) }
    }

    func canStep(_ caller: Racer) -> Bool { hasReplies(for: caller) || nextConnection(of: caller) != nil }

    /// Starts the caller, or gives it the replies that have come meanwhile, or sends its oldest command.
    mutating func step(_ caller: Racer, source: String?) {
        turn = caller
        silent.remove(caller)
        if active.insert(caller).inserted { return }
        if hasReplies(for: caller) {
            for (id, connection) in connections where connection.heldReplies?.owner == caller { deliverReplies(on: id) }
            return events.append(RunEvent(caller, .woke))
        }
        guard let id = nextConnection(of: caller), let next = nextCommand(of: caller) else { return }
        connections[id]?.held[0].event = events.count
        events.append(RunEvent(caller, next.kind, source: source))
        forward(on: id)
    }

    mutating func end(_ caller: Racer, error: String?) {
        guard active.remove(caller) != nil else { return }
        silent.remove(caller)
        events.append(RunEvent(caller, .ended(error: error)))
        // A caller that has ended waits for no request. So the other one has woken, and has sent what is left.
        let hasHeir: Bool = silent.remove(caller.other) != nil
        if hasHeir { turn = caller.other }
        for (id, connection) in connections {
            for place in connection.held.indices where hasHeir && connection.caller == nil {
                connections[id]?.held[place].owner = caller.other
            }
            if connection.heldReplies?.owner == caller { deliverReplies(on: id) }
            forward(on: id)
        }
    }

    /// Lets all traffic pass again. A caller that has not ended loses its connections, and with them its locks.
    /// - Returns: The events of the run.
    mutating func finishRun() -> [RunEvent] {
        for (id, connection) in connections {
            if connection.user.map(active.contains) == true {
                connections[id] = nil
                effects += [.close(.client, connection: id), .close(.server, connection: id)]
            }
            connections[id]?.user = nil
            connections[id]?.unanswered = connection.unanswered.map { Request(number: $0.number, wire: $0.wire) }
        }
        active = []
        silent = []
        turn = nil
        for id in connections.keys {
            deliverReplies(on: id)
            forward(on: id)
        }
        return exchange(&events, with: [])
    }

    private func hasReplies(for caller: Racer) -> Bool {
        connections.values.contains { $0.heldReplies?.owner == caller }
    }

    private func nextConnection(of caller: Racer) -> Int? {
        connections.filter { $0.value.held.first?.owner == caller && $0.value.unanswered.isEmpty }
            .min { $0.value.held[0].number < $1.value.held[0].number }?.key
    }
}
