/// Recognises the commands that renew a lease. A timer sends them at any moment, so they are no steps.
struct Renewals: Sendable {
    /// The leases that each caller believes to hold, with the values that identify it as their owner.
    var held: [Racer: [ServerKey: Set<String>]] = [:]
    /// The verbs of the commands that release a lease. They carry the owner value too.
    var releases: Set<String> = []
    /// The caller that stands still after a fault. Its renewals wait, because they could take a lost lease back.
    var paused: Racer?

    /// The caller whose lease the command renews; nil if it is no renewal.
    func holder(of command: WireCommand, to server: ServerRole, during turn: Racer?) -> Racer? {
        // Holdfast's scripts also name the lock's counter and the node's record.
        guard let first = command.keys.first, command.keys.count == 1 || server == .lockNode else { return nil }
        let key = ServerKey(server: server, key: first)
        return Racer.allCases.first { holder in
            guard let owner = held[holder]?[key] else { return false }
            let isOwn = !owner.isDisjoint(with: command.longValues)
            // A timer may also release the lease, when it cannot renew it.
            if releases.contains(command.verb) { return isOwn && holder != turn }
            // Once the lease is lost, an EXPIRE may be the second half of the rival's acquisition.
            return isOwn || ["EXPIRE", "PEXPIRE"].contains(command.verb) && holder != paused
        }
    }

    /// A value that the rival has read no longer tells who sends it.
    mutating func forget(_ value: String, readBy caller: Racer) {
        held[caller.other] = held[caller.other]?.mapValues { $0.subtracting([value]) }
    }
}
