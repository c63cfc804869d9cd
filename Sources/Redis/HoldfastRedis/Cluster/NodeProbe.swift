import HoldfastRuntime
import Synchronization

/// A connection to one node of a cluster, for a ``SplitWatch``. A node that is down delays only its first questions.
final class NodeProbe: Sendable {
    /// Well within ``SplitGuard/validity``, so that a node that begins to hang does not stop the other shards.
    private static let answerTimeout: Duration = .seconds(1)
    private static let reconnectPatience: Duration = .milliseconds(500)

    private final class Events: Sendable {
        let last: Mutex<ConnectionEvent?> = Mutex(nil)
        let attemptEnded: WakeUp = WakeUp()
    }

    private let client: RedisClient
    private let events: Events

    init(_ node: RedisConfiguration, transport: any ByteTransport, runtime: any Runtime) {
        var node: RedisConfiguration = node
        node.connectTimeout = min(node.connectTimeout / 3, .seconds(2))
        (node.commandTimeout, node.failoverTimeout) = (min(node.commandTimeout, Self.answerTimeout), .zero)
        node.maximumBackoff = min(node.maximumBackoff, Self.reconnectPatience)
        let events: Events = Events()
        self.events = events
        client = RedisClient(
            node, transport: transport, runtime: runtime,
            observe: { event in
                events.last.withLock { $0 = event }
                if case .disconnected = event { return }
                events.attemptEnded.signal()
            })
    }

    /// - Returns: nil if the node does not answer, or has another role than `node` says. A former primary that now
    ///   replicates the owner has the partition's keys too, and those are only copies.
    func slotsWithKeys(among slots: [Int], of node: ClusterNode) async -> Set<Int>? {
        events.attemptEnded.reset()
        switch events.last.withLock({ $0 }) {
        case nil where !node.isFailing: await events.attemptEnded.wait()
        case .disconnected? where !node.isFailing:
            await events.attemptEnded.wait(atMost: Self.reconnectPatience, client.strand)
        default: break
        }
        // Without a connection a command would wait for the next one.
        guard (try? client.serverInfo()) != nil, let counts = try? await client.keyCounts(inSlots: slots) else {
            return nil
        }
        guard !counts.isEmpty else { return [] }
        let own: ClusterNode? = try? await ClusterNode.list(askingOn: client).first { $0.id == node.id }
        if let own, own.primary != node.primary { return nil }
        // A primary that is cut off from the cluster still claims the slots that its replica has taken over.
        return Set(counts.keys.filter { !node.hasFailed || own?.has($0) != true })
    }

    func close() async { await client.close(grace: .zero) }
}

extension RedisClient {
    /// How many keys this node of a cluster has in each of the slots, whoever owns them. Empty slots are left out.
    func keyCounts(inSlots slots: [Int]) async throws(RedisError) -> [Int: Int] {
        let replies: [Result<RedisReply, RedisError>] = try await pipeline(
            slots.map { RedisCommand("CLUSTER", "COUNTKEYSINSLOT", RedisArgument($0)) })
        var counts: [Int: Int] = [:]
        for (slot, reply) in zip(slots, replies) {
            if let count = try reply.get().integer, count > 0 { counts[slot] = Int(count) }
        }
        return counts
    }
}
