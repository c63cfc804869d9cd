import HoldfastCluster
import HoldfastRuntime

/// Brings the lock and the nodes into the state in which A begins its operation.
extension ScenePlay {
    /// The clients that keep A out when they hold the lock.
    var rivals: [Contender] { situation.mode == .permit ? [b, c] : [b] }

    func setUp() async throws {
        if !beyondRival.isEmpty { story.add("B cannot reach \(Story.names(beyondRival))") }
        let refusal: Breach = Breach(.freeLock, "nobody has the lock")
        switch situation.start {
        case .free: break
        case .held:
            for rival in rivals { try await obtain(by: rival, as: situation.rivalMode, else: refusal) }
        case .abandoned:
            try await abandon(else: refusal)
            // Otherwise A asks or waits until the lease has ended.
            if scene.strike != nil && situation.operation == .acquire || situation.mode == .permit {
                try await sleepUntilExpiry()
            }
        case .accompanied:
            try await abandon(else: refusal)
            try await obtain(by: a, as: situation.mode, else: refusal)
        case .own, .overtaken, .superseded:
            try await obtain(by: a, as: situation.mode, else: refusal)
            if situation.start != .own { try await overtake() }
        }
        // An extension from here on shows at the old end of the lease.
        if situation.operation == .extend, situation.start == .own { try await runtime.sleep(for: timing.short / 2) }
        if let outage = scene.outage { try await begin(outage) }
    }

    /// The nodes that B does not reach. B has a bare majority that includes the disturbed node, so that harm on this
    /// one node costs B the lock, and a key that stays there keeps B out. Further nodes would hide both.
    var beyondRival: [Int] {
        let nodes: [Int] = setting.nodes
        guard setting.bearsMinority, scene.outage == nil || scene.outage == .amnesia,
            let first = scene.outage == .amnesia ? 0 : scene.strike.flatMap({ nodes.firstIndex(of: $0.point.node) })
        else { return [] }
        return (nodes.count / 2 + 1..<nodes.count).map { nodes[(first + $0) % nodes.count] }
    }

    private func abandon(else refusal: Breach) async throws {
        try await obtain(by: c, as: situation.rivalMode, for: timing.short, else: refusal)
        c.pause()
        story.add("C stands still for good")
        try await endSession(of: c)
    }

    private func overtake() async throws {
        a.pause()
        try await outlastLease()
        if situation.start == .superseded { try await releaseRivals() }
        a.resume()
    }

    /// Waits for the end of the lease of A, which stands still, and lets the rivals have the lock.
    func outlastLease() async throws {
        let start: Instant = grants.first { $0.client === a }.map { tenures.all[$0.tenure].from } ?? began
        if library.isSession {
            try await endSession(of: a)
        } else {
            story.add("A stands still until its lease has ended")
            try await runtime.sleep(until: start.advanced(by: timing.short))
        }
        let holders: [Int] = valid.map(\.tenure)
        for grant in grants where rivals.contains(where: { $0 === grant.client }) && !holders.contains(grant.tenure) {
            if !grant.client.isPaused { try await release(grant) }
        }
        let takers: [Contender] = idle(rivals)
        if takers.isEmpty { return try await probe() }
        for rival in takers {
            try await obtain(by: rival, as: situation.rivalMode, else: stuck)
        }
    }

    var stuck: Breach {
        let cause: String = library.isSession ? "connection" : "lease"
        return Breach(.stuckLock, "the lock is still taken \(timing.patience.milliseconds) ms after the \(cause) ended")
    }

    /// A lock of a session has no lease. The end of the connection takes its place.
    func endSession(of client: Contender) async throws {
        guard library.isSession else { return }
        for grant in grants where grant.client === client { tenures.end(grant.tenure, at: runtime.now) }
        try await client.disconnect()
        story.add("\(client.name) loses its connections")
    }

    func releaseRivals() async throws {
        for grant in valid where grant.client !== a && !grant.client.isPaused { try await release(grant) }
    }

    func sleepUntilExpiry() async throws {
        if library.isSession { return }
        try await runtime.sleep(for: timing.expiry + .milliseconds(30))
        story.add("\(timing.expiry.milliseconds) ms pass")
    }

    private func begin(_ outage: Scene.Outage) async throws {
        switch outage {
        case .absence(let nodes):
            for client in [a, b, c] { try await client.cut(nodes) }
            story.add("\(Story.mark)nobody can reach \(Story.names(nodes))")
        case .split(let nodes, let isNew):
            try await a.cut(setting.nodes.filter { !nodes.contains($0) })
            for client in [b, c] { try await client.cut(nodes) }
            story.add("\(Story.mark)A reaches only \(Story.names(nodes)), and the other clients only the other nodes")
            guard isNew else { return }
            // A library may refuse to start without a majority, or wait for one.
            await a.stop()
            do { try await a.start(within: [a.startTime * 3 + timing.patience]) } catch is ChaosError {
                throw Ending.unsupported("a client that starts without a majority, because the adapter did not open")
            }
            story.add("A starts only now")
        case .restart, .amnesia:
            try await restart(outage == .amnesia ? [setting.nodes[0]] : setting.nodes, empty: outage == .amnesia)
            try await checkRecovery(of: [a, c])
        }
    }

    func restart(_ nodes: [Int], empty: Bool = false) async throws {
        if library.isSession { for grant in grants { tenures.end(grant.tenure, at: runtime.now) } }
        for node in nodes { try await setting.members[node].restart(empty: empty) }
        for client in [a, b, c] { client.needsWarmUp = true }
        let data: String = empty ? "empty, as your nodes may" : "with \(nodes.count == 1 ? "its" : "their") data"
        story.add("\(Story.mark)\(Story.names(nodes)) \(nodes.count == 1 ? "restarts" : "restart") \(data)")
    }
}
