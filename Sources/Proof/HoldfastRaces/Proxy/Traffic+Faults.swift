/// The side of the traffic that ends connections.
extension Traffic {
    /// Whether a server has yet to notice the end of a connection, and may still keep its locks.
    var isCutting: Bool { connections.values.contains(where: \.isCut) }

    mutating func disconnect(nodes: Set<Int>) {
        for (id, connection) in connections where connection.server.isNode && nodes.contains(connection.node) {
            cut(id)
        }
    }

    /// Idle connections stay, because the other caller may take them from the same pool.
    mutating func disconnect(_ caller: Racer) {
        for (id, connection) in connections {
            let hasSession = connection.user == caller && connection.decoder.hasSession
            if hasSession || connection.holds(caller) { cut(id) }
        }
    }

    func isUnreachable(_ connection: Connection) -> Bool {
        connection.isCut || connection.server.isNode && lostNodes.contains(connection.node)
            || crashed.map(connection.holds) == true
    }

    mutating func cut(_ id: Int) {
        connections[id]?.held = []
        connections[id]?.heldReplies = nil
        connections[id]?.user = nil
        connections[id]?.isCut = true
        effects += [.close(.client, connection: id), .close(.server, connection: id)]
    }

    mutating func noteTimeout(of caller: Racer, on id: Int) {
        guard let connection = connections[id], connection.holds(caller) else { return }
        timeouts.insert(connection.server)
    }
}

extension Traffic.Connection {
    /// Whether the caller waits for something that is held here.
    fileprivate func holds(_ caller: Racer) -> Bool {
        heldReplies?.owner == caller || held.contains { $0.owner == caller && $0.wire.command != nil }
    }
}
