public import HoldfastRedis
public import HoldfastRuntime

extension LockCluster {
    /// Deletes the fencing counters of names that were not used for a while. Every name that was ever locked has a
    /// counter on each node. If there are many names that are seldom used again (one for each order, say), the counters
    /// fill the nodes' memory. Workers whose runs write names call this by themselves.
    ///
    /// Tokens still only grow. A node remembers the largest number that it deleted as its *floor*, and issues no token
    /// at or below it. Afterwards all voting nodes get the same floor, so that a new name still takes one round. Locks
    /// that are held are skipped, and locks can be used meanwhile. One thing is lost for old leases: if a node has lost
    /// such a lease, and its floor is above the lease's token, renewals no longer restore the lease there.
    ///
    /// A counter below 10 000 is deleted by the second sweep at the earliest, `olderThan` after the first one, because
    /// the server records its use only from the first sweep on. The time without use starts anew when a server is
    /// restarted.
    ///
    /// The nodes are swept one after the other in small steps, with pauses that are as long as the steps, so a majority
    /// is never slowed down. Nodes that do not answer or may not vote are skipped. Cancellation takes effect between
    /// two steps.
    /// - Parameters:
    ///   - olderThan: How long a counter must be unused, rounded up to whole seconds. With zero all counters of free
    ///     locks are deleted.
    ///   - dryRun: Whether to count only.
    ///   - progress: Receives a node's place and its counts so far, after every step. Must return quickly.
    /// - Throws: ``LockError/invalid(_:)`` for an unusable configuration or time, ``LockError/cancelled(name:)``.
    public static func forgetIdle(
        _ configuration: LockClusterConfiguration, olderThan: Duration, dryRun: Bool = false,
        transport: any ByteTransport = NIOTransport(), runtime: any Runtime = LiveRuntime(),
        progress: @escaping @Sendable (Int, CounterSweep.Node) -> Void = { _, _ in }
    ) async throws(LockError) -> CounterSweep {
        try configuration.validate()
        guard olderThan >= .zero, olderThan <= .seconds(1_000_000_000) else {
            throw .invalid("counters unused for \(olderThan): ask for 0 to 1000000000 s")
        }
        // After many deletions a server writes much to its disk, and may answer slowly. Nobody waits for a lock here.
        let patient = configuration.nodes.map { node in
            var patient = node
            patient.commandTimeout = max(node.commandTimeout, .seconds(10))
            return patient
        }
        let clients = NodeClients(
            patient, scripts: LockScripts.forSweeps, transport: transport, runtime: runtime)
        let sweeper = CounterSweeper(
            keys: LockKeys(prefix: configuration.prefix), seconds: olderThan.roundedUpSeconds, dryRun: dryRun,
            isStore: configuration.isStore, runtime: runtime, progress: progress)
        let sweep = await sweeper.run(clients)
        await clients.close()
        if Task.isCancelled { throw .cancelled(name: "the sweep of idle counters") }
        return sweep
    }
}

extension LockScripts {
    fileprivate static let forSweeps = [sift, forget, level]
}

private struct CounterSweeper: Sendable {
    /// How many keys to check in one step. It takes about a millisecond of the node's time.
    private static let step = 200

    let keys: LockKeys
    let seconds: Int64
    let dryRun: Bool
    let isStore: Bool
    let runtime: any Runtime
    let progress: @Sendable (Int, CounterSweep.Node) -> Void

    func run(_ clients: NodeClients) async -> CounterSweep {
        // One node after the other, so that the other nodes can grant and renew locks meanwhile.
        var nodes: [CounterSweep.Node] = []
        for (index, client) in clients.all.enumerated() { nodes.append(await sweep(client, index)) }
        guard !dryRun, let highest = nodes.compactMap(\.floor).max() else { return CounterSweep(nodes: nodes) }
        // With equal floors a new name is granted the same number at every node.
        let levelled = await clients.onAll { [nodes] index, client throws(RedisError) -> Int64? in
            guard let floor = nodes[index].floor, floor < highest else { return nodes[index].floor }
            let runID = try client.serverInfo().runID
            return try await client.run(
                LockScripts.level, keys: [keys.node], arguments: [RedisArgument(highest), RedisArgument(runID)],
                idempotent: true
            ).array?.last?.integer
        }
        for (index, level) in levelled.enumerated() {
            switch level {
            case .success(let floor): nodes[index].floor = floor
            case .failure(let error): nodes[index].failure = nodes[index].failure ?? error
            }
        }
        return CounterSweep(nodes: nodes)
    }

    private func sweep(_ client: RedisClient, _ index: Int) async -> CounterSweep.Node {
        var node = CounterSweep.Node(server: client.server)
        do throws(RedisError) {
            let runID = try await client.ready().runID
            let admitted: String? = try await NodeRecord.read(client, keys).admitted
            // A store admits itself at its first grant, so without a record it has no counters.
            if isStore, admitted == nil { return node }
            guard admitted == runID else { throw notAdmitted(client) }
            var cursor = "0"
            repeat {
                let began = runtime.now
                cursor = try await takeStep(client, runID, from: cursor, &node)
                progress(index, node)
                // The pause is as long as the step, so the node's other clients have at least half of its time.
                let pause = began.duration(to: runtime.now)
                do { try await runtime.sleep(for: pause) } catch {
                    throw RedisError(.cancelled, .notSent, "cancelled", server: client.server)
                }
            } while cursor != "0"
            node.floor = try await NodeRecord.read(client, keys).floor
        } catch {
            node.failure = error
        }
        return node
    }

    /// - Returns: Where the next step begins.
    private func takeStep(
        _ client: RedisClient, _ runID: String, from cursor: String, _ node: inout CounterSweep.Node
    ) async throws(RedisError) -> String {
        let arguments = LockScripts.Sift.arguments {
            switch $0 {
            case .cursor: RedisArgument(cursor)
            case .pattern: RedisArgument(LockKeys.pattern(keys.counterPrefix))
            case .count: RedisArgument(Self.step)
            case .idleSeconds: RedisArgument(seconds)
            case .rewrites: dryRun ? 0 : 1
            }
        }
        let reply = try await client.run(LockScripts.sift, keys: [], arguments: arguments, idempotent: true)
        guard let fields = reply.array, fields.count == 5, let next = fields[0].text, let seen = fields[1].integer,
            let used = fields[2].integer, let unwatched = fields[3].integer, let idle = fields[4].array
        else { throw unexpected(client) }
        node.seen += Int(seen)
        node.used += Int(used)
        node.unwatched += Int(unwatched)
        let names = idle.compactMap { LockKeys.name(in: $0, after: keys.counterPrefix) }
        node.idle += names.count
        if dryRun || names.isEmpty { return next }
        let calls = names.map { name in
            LockScripts.forget.command(
                keys: [keys.owner(name), keys.counter(name), keys.node], arguments: [0, RedisArgument(runID)])
        }
        for outcome in try await client.pipeline(calls) {
            switch outcome {
            case .success(let reply):
                switch reply.array?.first?.integer.flatMap(LockReply.init) {
                case .done: node.forgotten += 1
                case .refused: node.held += 1
                case .mayNotVote: throw notAdmitted(client)
                default: throw unexpected(client)
                }
            // A damaged counter is reported, and the others are still deleted.
            case .failure(let error) where error.code == .server: node.failure = node.failure ?? error
            case .failure(let error): throw error
            }
        }
        return next
    }

    private func notAdmitted(_ client: RedisClient) -> RedisError {
        RedisError(.unexpectedReply, .answered, "it is not admitted to vote", server: client.server)
    }

    private func unexpected(_ client: RedisClient) -> RedisError {
        RedisError(.unexpectedReply, .answered, "not the script's reply", server: client.server)
    }
}
