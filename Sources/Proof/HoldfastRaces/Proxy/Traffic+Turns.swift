/// The side of the traffic that a run steers.
extension Traffic {
    /// A request that a server has got and not answered.
    struct Outstanding: Sendable {
        let request: Request
        let server: ServerRole
        let node: Int
        let backend: Int32?
    }

    /// The oldest such request of each connection, if it is a caller's.
    var outstanding: [Outstanding] {
        connections.values.compactMap { connection in
            guard let request = connection.unanswered.first, request.owner != nil else { return nil }
            return Outstanding(
                request: request, server: connection.server, node: connection.node, backend: connection.decoder.backend)
        }
    }

    /// The command that the caller's next step sends; nil if that step delivers a reply, or if there is none.
    func nextCommand(of caller: Racer) -> RunEvent? {
        if let round = suspendedRound(of: caller) {
            return RunEvent(caller, .command(rounds[round].command, rounds[round].server))
        }
        guard !hasReplies(for: caller), let id = nextConnection(of: caller), let connection = connections[id] else {
            return nil
        }
        return connection.held[0].wire.command.map { RunEvent(caller, .command($0, connection.server)) }
    }

    func canStep(_ caller: Racer) -> Bool { hasReplies(for: caller) || nextConnection(of: caller) != nil }

    /// Starts the caller, or gives it the replies that have come meanwhile, or sends its oldest command.
    /// - Parameter reach: How many nodes a command to several lock nodes reaches in this step; nil for all.
    mutating func step(_ caller: Racer, source: String?, reach: Int? = nil) {
        turn = caller
        silent.remove(caller)
        if active.insert(caller).inserted { return }
        guard canStep(caller) else { return }
        defer { resumeRenewals(of: caller) }
        let next = nextCommand(of: caller)
        let event = events.count
        events.append(next.map { RunEvent(caller, $0.kind, source: source) } ?? RunEvent(caller, .woke))
        for (id, connection) in connections where connection.heldReplies?.owner == caller { deliverReplies(on: id) }
        guard next != nil else { return }
        let id = nextConnection(of: caller)
        if let round = suspendedRound(of: caller) ?? id.flatMap({ connections[$0]?.held[0].round }) {
            rounds[round].event = event
            rounds[round].allowance = reach ?? .max
            for (id, connection) in connections where !connection.held.isEmpty { forward(on: id) }
        } else if let id {
            events[event].connection = id
            connections[id]?.held[0].event = event
            forward(on: id)
        }
    }

    mutating func end(_ caller: Racer, with result: PartResult) {
        guard active.remove(caller) != nil else { return }
        if crashed == caller { return disconnect(caller) }
        if silent.remove(caller) == nil, turn != caller, result.error != nil {
            for id in connections.keys { noteTimeout(of: caller, on: id) }
        }
        events.append(RunEvent(caller, .ended(result)))
        // A caller that has ended waits for no request. So the other one has woken, and has sent what is left.
        let hasHeir: Bool = silent.remove(caller.other) != nil
        if hasHeir { turn = caller.other }
        for (id, connection) in connections {
            for place in connection.held.indices where hasHeir && connection.caller == nil {
                connections[id]?.held[place].owner = caller.other
                if let round = connection.held[place].round { rounds[round].owner = caller.other }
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
        rounds = []
        renewals = Renewals()
        lostNodes = []
        crashed = nil
        timeouts = []
        for id in connections.keys {
            deliverReplies(on: id)
            forward(on: id)
        }
        return exchange(&events, with: [])
    }

    private func suspendedRound(of caller: Racer) -> Int? { rounds.firstIndex { $0.owner == caller && $0.isSuspended } }

    private func hasReplies(for caller: Racer) -> Bool {
        connections.values.contains { $0.heldReplies?.owner == caller }
    }

    private func nextConnection(of caller: Racer) -> Int? {
        connections.filter { $0.value.held.first?.owner == caller && $0.value.unanswered.isEmpty }
            .min { $0.value.held[0].number < $1.value.held[0].number }?.key
    }
}
