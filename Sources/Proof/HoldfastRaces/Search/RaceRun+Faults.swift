import HoldfastRuntime

extension RaceRun {
    /// Lets a fault happen while the caller is held. It is recorded only if it has found something to strike.
    mutating func inject(_ fault: RaceFault, into caller: Racer, until deadline: Instant) async throws {
        let leases = search.baseline.leases(of: caller, in: record)
        var keys: Set<ServerKey> = []
        var nodes: [Int] = []
        if fault.isLeaseExpiry || fault == .restart { await proxy.change { $0.renewals.paused = caller } }
        switch fault {
        case .expiry: keys = try await inspector.expire(leases)
        case .earlyExpiry:
            nodes = try await chooseNodes(1, holding: leases, of: caller)
            keys = try await inspector.expire(leases.filter(\.server.isNode), on: nodes[0])
        case .minority:
            nodes = try await chooseNodes((search.servers.nodeCount - 1) / 2, holding: leases, of: caller)
            await proxy.change { [lost = Set(nodes)] traffic in
                traffic.lostNodes = lost
                traffic.disconnect(nodes: lost)
            }
        case .restart:
            nodes = try await chooseNodes(1, holding: leases, of: caller)
            try await inspector.empty(node: nodes[0])
            await proxy.change { [nodes] in $0.disconnect(nodes: Set(nodes)) }
        case .crash, .retry:
            try await crash(caller, until: deadline)
            record.isRepeatedEarly = interleaving?.isEarly == true
            if !record.isRepeatedEarly { keys = try await outlast(leases) }
            if fault == .retry { unstarted.insert(caller, at: 0) }
        case .keyExpiry:
            let next = proxy.traffic.nextCommand(of: caller)?.keys ?? []
            for key in next where keys.isEmpty && !leases.contains(key) { keys = try await inspector.expire([key]) }
        }
        if keys.isEmpty, fault.isLeaseExpiry || fault == .keyExpiry { return }
        record.fault = fault
        let event = RunEvent(caller, .fault(fault, keys: keys, nodes: nodes))
        await proxy.change { $0.events.append(event) }
    }

    /// Ends the leases of the crashed caller when its repetition has waited long, or has failed. A queue delivers a job
    /// that has failed again later.
    mutating func followEarlyRepetition(in traffic: Traffic) async throws {
        guard let crashed = interleaving?.first else { return }
        let hasFailed = traffic.events.last?.result?.error != nil && traffic.events.last?.caller == crashed.other
        guard try await search.subject.passTime(isLate: hasFailed) else { return }
        record.isRepeatedEarly = false
        if hasFailed { unstarted.append(crashed.other) }
        let keys = try await outlast(search.baseline.leases(of: crashed, in: record))
        await proxy.change { $0.events.append(RunEvent(crashed, .fault(.expiry, keys: keys, nodes: []))) }
    }

    /// - Returns: The leases that have ended.
    private func outlast(_ leases: Set<ServerKey>) async throws -> Set<ServerKey> {
        let keys = try await inspector.expire(leases)
        _ = try await search.subject.passTime(isLate: true)
        return keys
    }

    mutating func loseReply(of caller: Racer) async {
        isSerial = true
        record.hasLostReply = true
        await search.subject.loseReply()
        await proxy.change { $0.events.append(RunEvent(caller, .losesReply)) }
    }

    /// A Redis key's name may be unknown until a command names it, and until then nobody can notice its expiry.
    mutating func expireSerially(after events: [RunEvent]) async throws {
        guard let expiry = serialExpiry, expiry.place < record.ledger.named.count,
            events.count(where: { $0.result != nil }) >= expiry.endedCallers
        else { return }
        serialExpiry = nil
        try await inspector.expire([record.ledger.named[expiry.place]])
    }

    private mutating func crash(_ caller: Racer, until deadline: Instant) async throws {
        isSerial = true
        await proxy.change { $0.crashed = caller }
        try await search.subject.crash(caller)
        await proxy.change { $0.disconnect(caller) }
        guard try await settle(until: deadline) != nil else {
            throw RaceError(
                "\(caller.title) did not end after its crash. It may retry for ever, or catch its cancellation. Test "
                    + "it as a process, with 'holdfast verify race'")
        }
        try await search.subject.recover()
        await proxy.change { traffic in
            traffic.crashed = nil
            traffic.renewals = Renewals()
        }
    }

    /// Prefers the nodes on whose grants the caller relies: they have its lease, and it has got their replies.
    private func chooseNodes(_ count: Int, holding leases: Set<ServerKey>, of caller: Racer) async throws -> [Int] {
        let holders = try await inspector.copies(of: leases.filter(\.server.isNode)).values.flatMap(\.keys)
        let unheard = proxy.traffic.connections.values.filter { $0.heldReplies?.owner == caller }.map(\.node)
        let preferred = Set(holders).subtracting(unheard)
        let others = (0..<search.servers.nodeCount).filter { !preferred.contains($0) }
        return (preferred.sorted() + others).prefix(count).sorted()
    }
}
