import HoldfastCluster
import HoldfastRuntime

/// The probes in which links or nodes fail.
extension ProbeStage {
    /// A's reply is lost once when the lock is free, and once when B has it.
    func loseReply() async throws {
        try await connect(a)
        if let grant = try await requestWithoutReply() { try await release(grant) }
        guard let grant = try await wait(as: b, within: Self.patience + ttl) else { throw LockMistake.lockNeverExpires }
        try await release(grant)
        try await a.start()
        try await connect(a)
        let held: Grant = try await hold(as: b)
        try expect(refused: try await requestWithoutReply(), beside: held, else: .lostReplyGrants)
        try await expectExclusion(by: held, else: .lostReplyGrants)
    }

    /// Only two grants prove the mistake: a service may pass a request on to nodes that its client does not reach.
    func split() async throws {
        for contender in [a, b] { try await connect(contender) }
        let (half, count): (Int, Int) = (a.links.count / 2, a.links.count)
        try await a.cut(half..<count)
        try await b.cut(0..<half)
        note("A reaches only \(half) of \(count) nodes, and B only the others")
        for _ in 0..<Self.requestsPerRefusal where a.isRunning {
            if let grant = try await request(by: a) {
                return try await expectExclusion(by: grant, else: .minorityGrants)
            }
        }
    }

    /// - Parameter forgets: Whether one node of a bare majority comes back empty. Otherwise all come back with their
    ///   data.
    func restart(_ nodes: [ClusterMember], forgets: Bool) async throws {
        try await connect(b)
        let majority: Int = nodes.count / 2 + 1
        var bare: Grant?
        if forgets {
            try await a.cut(majority..<nodes.count)
            note("A reaches only \(majority) of \(nodes.count) nodes")
            bare = try await wait(as: a, within: .seconds(2))
            try await a.heal()
        }
        // Some libraries need an answer of every node.
        let held: Grant = if let bare { bare } else { try await hold(as: a) }
        for node in forgets ? [nodes[majority - 1]] : nodes {
            await node.kill()
            try await node.restart(empty: forgets)
            note("\(node.name) restarts \(forgets ? "empty, as your nodes may" : "with its data")")
        }
        try await expectExclusion(by: held, else: .restartForgets)
        lock += "-next"
        let deadline: Instant = runtime.now.advanced(by: Self.patience + ttl)
        while let grant = try await wait(as: b, within: runtime.now.duration(to: deadline)) {
            if try await release(grant) { return }
            if runtime.now >= deadline { break }
        }
        throw LockMistake.restartBreaksClient
    }

    /// Lets the library make its connections and load its scripts, so that a fault meets the request itself.
    private func connect(_ contender: Contender) async throws {
        try await release(try await hold(as: contender))
        guard contender.links.contains(where: { $0.counters.passed > 0 }) else {
            throw Doubt("the adapter sent nothing to the nodes that it got with open", isFinal: true)
        }
    }

    /// Each node's first reply is dropped. Its connection is reset soon after, so that the client need not wait for its
    /// timeout.
    private func requestWithoutReply() async throws -> Grant? {
        let (links, runtime): ([FaultyLink], any Runtime) = (a.links, runtime)
        let before: [Int] = links.map(\.counters.dropped)
        for link in links { try await link.set(LinkFault(kind: .dropReplies)) }
        note("the next reply of each node to A is lost")
        async let _: Void = {
            while true {
                let struck: [Int] = links.indices.filter { links[$0].counters.dropped > before[$0] }
                try await runtime.sleep(for: .milliseconds(10))
                for index in struck { try await links[index].set(nil) }
            }
        }()
        let grant: Grant? = try await request(by: a)
        try await a.heal()
        guard links.map(\.counters.dropped) != before else { throw Doubt("the nodes sent no reply that could be lost") }
        return grant
    }
}
