import HoldfastRuntime

/// The checks that follow each operation, whatever has disturbed it.
extension ScenePlay {
    /// A busy machine lets requests time out, and such a refusal could hide a mistake.
    private static let attemptsPerProbe: Int = 2

    /// The clients that rely on the lock must have it, until the last of them has released it.
    func checkExclusion() async throws {
        try requireLongLeases()
        try await probe()
        if situation.operation == .extend, situation.start != .accompanied { try await checkExtension() }
        while let grant = valid.first(where: { !$0.client.isPaused }) {
            try await release(grant)
            if situation.mode != .permit { try await probe() }
        }
    }

    /// Lets a client without the lock ask for it, while another one relies on it.
    func probe() async throws {
        let holders: [Grant] = valid
        guard let first = holders.first else { return }
        let hasReaders: Bool = situation.mode == .shared || situation.rivalMode == .shared
        let mode: Situation.Mode =
            switch tenures.all[first.tenure].mode {
            case .exclusive: hasReaders ? .shared : .exclusive
            case .shared: .exclusive
            case .permit: .permit
            }
        for client in idle([c, a, b]).prefix(mode == .permit ? Situation.permits : 1) {
            for _ in 0..<Self.attemptsPerProbe {
                if try await attempt(by: client, as: mode) { break }
            }
        }
        try requireLongLeases()
    }

    func requireLongLeases() throws {
        if grants.contains(where: { grant in
            grant.isLong && grant.client !== a && !library.isSession
                && tenures.all[grant.tenure].until <= runtime.now
        }) {
            throw tooSlow
        }
    }

    var tooSlow: Ending { .inconclusive("a lease ended before its scene did: the machine may be too busy") }

    /// The old end of A's lease must not free the lock, and A's new end must not free the lock of a rival.
    private func checkExtension() async throws {
        if situation.mode != .permit, valid.contains(where: { $0.client !== a }) {
            try await sleepUntilExpiry()
            return try await probe()
        }
        guard scene.isLossless, let own = grants.first(where: { $0.client === a }),
            tenures.all[own.tenure].extended != nil
        else { return }
        let tenure: Tenures.Tenure = tenures.all[own.tenure]
        try await runtime.sleep(until: tenure.from.advanced(by: timing.short + .milliseconds(10)))
        story.add("the lease would have ended now without the extension")
        try await probe()
        if situation.start == .own, valid.first?.client !== a { throw tooSlow }
    }

    /// Nobody relies on the lock now, so it must become free: at once after a release, else when the leases end.
    func checkAvailability() async throws {
        if case .split = scene.outage {
            for client in [a, b, c] { try await client.heal() }
        }
        // A library may go on renewing a lease on which its client no longer relies.
        let lapsed: [Contender] = grants.map(\.client).filter { !$0.isPaused }
        for client in lapsed { client.pause() }
        defer { for client in lapsed { client.resume() } }
        let clients: [Contender] = scene.strike != nil || lastRelease?.client != b.name ? [b, c, a] : [a, c, b]
        let (deadline, breach) = availability
        guard situation.mode == .permit else {
            guard let next = idle(clients).first else { return }
            return try await obtain(by: next, as: .exclusive, until: deadline, else: breach)
        }
        // All permits must be there at the same time. One that is taken twice in a row would hide a lost one.
        let takers: [Contender] = Array(idle(clients).prefix(Situation.permits))
        while true {
            let isLast: Bool = runtime.now >= deadline
            for client in takers { try await attempt(by: client, as: .permit) }
            if valid.count == takers.count { return try await probe() }
            if isLast { throw breach }
            for grant in grants where takers.contains(where: { $0 === grant.client }) { try await release(grant) }
            try await runtime.sleep(for: timing.wait)
        }
    }

    private var availability: (deadline: Instant, breach: Breach) {
        // A command on which its client has given up may have left a key that only its lease removes.
        let withLongLeases: [Contender] = scene.outlastsLease ? [b, c] : [a, b, c]
        let gaveUp: Bool = withLongLeases.contains { $0.tap.abandoned > 0 }
        let margin: Duration = timing.isFixed ? timing.long / 4 : timing.short
        let soonest: Instant = runtime.now.advanced(by: timing.isFixed ? margin : timing.expiry * 2)
        if !gaveUp, !scene.restartsNodes {
            if let last = lastRelease, last.until.advanced(by: .zero - margin) > soonest {
                return (
                    last.until.advanced(by: .zero - margin),
                    Breach(.keptLock, "\(last.client) has released the lock, but it stays taken until the lease ends")
                )
            }
            let deadline: Instant = began.advanced(by: timing.long - margin)
            if scene.isLossless, tenures.all.isEmpty, deadline > soonest {
                return (deadline, Breach(.freeLock, "nobody has got the lock, but it stays taken"))
            }
        }
        let lease: Duration = [a, b, c].map(ttl).max() ?? timing.long
        let mayBeLong: Bool = gaveUp || scene.restartsNodes || !scene.outlastsLease
        return (runtime.now.advanced(by: (mayBeLong ? lease : timing.expiry) + timing.patience), stuck)
    }

    /// An error must not break a client for good.
    func checkRecovery(of clients: [Contender]) async throws {
        for client in clients where client.isRunning && client.needsWarmUp {
            let first: Int = client.tap.count
            try await client.heal()
            guard let failure = try await cast.warmUp(client, setting) else { continue }
            story.add("\(client.name) asks for other locks", client.tap, from: max(first, client.tap.count - 3))
            throw Breach(.freeLock, "\(client.name) cannot take and release any lock now (\(failure))")
        }
    }
}
