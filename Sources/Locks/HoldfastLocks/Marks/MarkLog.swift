import HoldfastRedis
import HoldfastRuntime
import HoldfastValues

/// A list of short texts on the lock nodes, which outlives whatever the store forgets.
///
/// An append also reads, in the same step at each node. Any two majorities share a node, so of two appends at least one
/// returns the marks of the other, even if they overlap. `docs/model/witness.pml` checks this.
package struct MarkLog: Sendable {
    /// How much of a node's list this value has read.
    private struct Cursor: Sendable {
        var count: Int = 0
        var last: String = ""
    }

    private enum Append: String, ScriptParameter { case lifetime, read, last }

    static let script: RedisScript = RedisScript(
        name: "mark", names: Append.names(from: 1) + .list("key", of: "KEYS", ["marks"]),
        contract: """
            Appends marks, and reads those that the caller has not seen.

            KEYS: the list.
            ARGV: its lifetime in ms; how many entries the caller has read; the last of these; the new marks.
            Returns: {the number of entries that are left out, {the other entries, the new ones included}}. None are
            left out if the list is no longer the one that the caller has read.
            Atomic: of two callers, the later one reads the marks of the earlier one.
            """,
        """
        local from = tonumber($arg.read)
        if from > 0 and redis.call('LINDEX', $key.marks, from - 1) ~= $arg.last then from = 0 end
        for place = $#arg.rest, #ARGV do redis.call('RPUSH', $key.marks, ARGV[place]) end
        redis.call('PEXPIRE', $key.marks, $arg.lifetime)
        return {from, redis.call('LRANGE', $key.marks, from, -1)}
        """)

    private let cluster: LockCluster
    private let name: String
    private let lifetime: Duration
    private var cursors: [Cursor]

    /// - Parameter lifetime: How long the nodes keep the list after its last append.
    package init(_ name: String, on cluster: LockCluster, lifetime: Duration) {
        self.cluster = cluster
        self.name = name
        self.lifetime = lifetime
        cursors = Array(repeating: Cursor(), count: cluster.nodes.count)
    }

    private var key: RedisArgument { RedisArgument("\(cluster.keys.prefix)marks:\(name)") }

    /// Sends the marks to all nodes, and returns when a majority has them. It is safe to repeat the call.
    /// - Parameter marks: Texts that nobody else writes.
    /// - Returns: The marks of that majority, the new ones included. Those that were returned before may be left out.
    /// - Throws: ``LockError/unavailable(name:nodes:)`` or ``LockError/cancelled(name:)``.
    package mutating func append(_ marks: [String]) async throws(LockError) -> Set<String> {
        var outcomes: [NodeOutcome] = Array(repeating: .noAnswer, count: cursors.count)
        var (answers, failures): (Int, Int) = (0, 0)
        var found: Set<String> = []
        var moved: [Cursor] = cursors
        for await (node, result) in send(marks) {
            do throws(RedisError) {
                let (skipped, entries): (Int, [String]) = try read(result.get(), of: node)
                moved[node] = Cursor(count: skipped + entries.count, last: entries.last ?? "")
                found.formUnion(entries)
                outcomes[node] = .granted(FencingToken(rawValue: 0))
                answers += 1
            } catch {
                outcomes[node] = error.outcome == .answered ? .failed(error) : .unreachable(error)
                failures += 1
            }
            if failures > cluster.quorum.tolerated {
                cluster.noteOutage()
                throw .unavailable(name: "the marks of \(name)", nodes: outcomes)
            }
            if answers == cluster.quorum.majority {
                cursors = moved
                return found
            }
        }
        throw .cancelled(name: "the marks of \(name)")
    }

    /// Deletes the list on the nodes that answer. On the others it expires.
    package func remove() async {
        let command: RedisCommand = RedisCommand("DEL", key).idempotent
        _ = await NodeClients(all: cluster.nodes.filter { $0.connectionError == nil }.map(\.client))
            .onAll { _, client throws(RedisError) in try await client.send(command) }
    }

    private func send(_ marks: [String]) -> AsyncStream<NodeReplies.Reply> {
        cluster.sendToVoters { node, _ in
            let cursor: Cursor = cursors[node]
            let known = Append.arguments {
                switch $0 {
                case .lifetime: RedisArgument(max(1, lifetime.milliseconds))
                case .read: RedisArgument(cursor.count)
                case .last: RedisArgument(cursor.last)
                }
            }
            let arguments = known + marks.map { RedisArgument($0) }
            return ScriptCall(script: Self.script, keys: [key], arguments: arguments)
        }.stream
    }

    private func read(_ reply: RedisReply, of node: Int) throws(RedisError) -> (skipped: Int, entries: [String]) {
        guard let skipped = reply.array?.first?.integer, let entries = reply.array?.last?.array else {
            let server: String = cluster.nodes[node].client.server
            throw RedisError(.unexpectedReply, .answered, "not the script's reply: \(reply)", server: server)
        }
        return (Int(skipped), entries.compactMap(\.text))
    }
}

extension WorkMarks {
    package func log(on nodes: LockCluster) -> MarkLog { MarkLog(name, on: nodes, lifetime: .seconds(seconds)) }
}
