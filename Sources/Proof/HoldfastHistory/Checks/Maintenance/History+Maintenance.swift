/// What the checkers of maintenance need to know about its steps.
extension History {
    /// The steps in which all lock nodes stood still.
    var freezes: [HistoryFault] { faults.filter { $0.kind == "freeze" } }

    /// When the move began for each client that has the old list of nodes. From then on it can expect no lock.
    var retiredClients: [String: Int64] {
        guard let move = faults.first(where: { $0.kind == "move" }) else { return [:] }
        let clients = witnessed(HistoryFunction.moved).flatMap { $0.value.list ?? [] }.compactMap(\.text)
        return clients.reduce(into: [:]) { $0[$1] = move.began }
    }
}
