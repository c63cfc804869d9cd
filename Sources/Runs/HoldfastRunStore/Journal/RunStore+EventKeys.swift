import HoldfastRedis

extension RunStore {
    /// The idempotency keys that a copy of a run inherits, as fields of its record. The copy has counted these events.
    /// - Parameter first: The first run of its chain, if it continues another one.
    func eventKeys(of run: String, after first: String?, except lost: [RunEntry]) async throws(RunError) -> [String] {
        let own: [String: RedisReply] = try await sentFields(of: run)
        var keys = Set(own.keys)
        if let first {
            try await restore(first)
            keys.formUnion(try await sentFields(of: first).keys)
            let later: RedisReply = try await send(RedisCommand("ZRANGE", RedisArgument(key(.sent, first)), 0, "-1"))
            keys.formUnion((later.array ?? []).compactMap(\.text))
        }
        // Earlier releases stored 1 in place of the entry's number, so such a key may belong to any of these events.
        let numbers = Set(lost.flatMap { ["\($0.number)", "1"] })
        keys.subtract(own.filter { numbers.contains($0.value.text ?? "") }.keys)
        for case .requested(_, _, let id, _) in lost.map(\.event) { keys.remove("\(RunField.Family.sent):\(id)") }
        return keys.sorted()
    }

    private func sentFields(of run: String) async throws(RunError) -> [String: RedisReply] {
        let command = RedisCommand("HGETALL", RedisArgument(recordKey(run)))
        let fields = try await read(.run, run) { () async throws(RunError) -> [String: RedisReply]? in
            let list: [RedisReply] = try await send(command).array ?? []
            return list.isEmpty ? nil : ArchivedItem.pairs(list)
        } archived: {
            $0.fields
        }
        return (fields ?? [:]).filter { $0.key.hasPrefix("\(RunField.Family.sent):") }
    }
}

extension [RunEntry] {
    /// The events that the first steps of this journal have left. Steps receive the events of a name in their order.
    func events(unreceivedBy steps: [CallTable.Call]) -> [RunEntry] {
        var received: [String: Int] = [:]
        for step in steps where step.details.hasReceived {
            guard case .succeeded(let result)? = step.outcome else { continue }
            received[result["name"]?.string ?? step.wanted.awaitedEvents.first ?? "", default: 0] += 1
        }
        return filter { entry in
            let name: String
            switch entry.event {
            case .said: name = EventRules.message
            case .sent(let own, _, _), .requested(let own, _, _, _): name = own
            default: return false
            }
            received[name, default: 0] -= 1
            return received[name, default: 0] < 0
        }
    }
}
