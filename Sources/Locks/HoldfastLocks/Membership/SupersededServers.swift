import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// Disconnects a client from superseded servers, and reports those that it still reaches.
final class SupersededServers: Sendable {
    private static let interval: Duration = .seconds(3)
    /// How long the nodes keep a report. It spans several intervals.
    private static let reportLifetime: Duration = .seconds(10)

    private let keys: LockKeys
    private let runtime: any Runtime
    /// By place: the server that this client has left last, and when.
    private let left = Mutex<[Int: (runID: String, at: Instant)]>([:])

    init(keys: LockKeys, runtime: any Runtime) {
        self.keys = keys
        self.runtime = runtime
    }

    /// Connects again, because the address may lead to the successor by now. If it has led to the same server, this
    /// tells the other nodes, so that a doctor who reaches only the successor finds both.
    func leave(_ node: LockNode, runID: String, among nodes: [LockNode]) async {
        let now = runtime.now
        let last = left.withLock { $0[node.index] }
        if let last, last.at.duration(to: now) < Self.interval { return }
        left.withLock { $0[node.index] = (runID, now) }
        if last?.runID == runID {
            let report = NodeRecord.SecondServer(place: node.index, address: node.client.server)
            let command = RedisCommand(
                "SET", keys.secondServer, RedisArgument(report.text), "PX",
                RedisArgument(Self.reportLifetime.milliseconds))
            for other in nodes where other.votingRunID != nil { _ = try? await other.client.send(command) }
        }
        node.client.reconnect(after: "another server has superseded this one")
    }
}
