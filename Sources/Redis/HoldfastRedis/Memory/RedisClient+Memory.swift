import HoldfastRuntime
import Logging
import Synchronization

extension RedisClient {
    /// Reads the server's memory with `INFO`, which managed servers allow although they forbid `CONFIG`.
    /// - Returns: nil if the server does not answer that.
    package func memory() async -> ServerMemory? {
        let reply: RedisReply? = try? await send(RedisCommand("INFO").idempotent)
        return reply?.text.map { ServerMemory(fields: ServerInfo.fields(of: $0)) }
    }

    /// Warns once of a store that may evict keys, and refuses one that does. Call it before new work is stored.
    /// - Throws: `handshakeRefused`, or why there is no connection.
    package func checkEviction() async throws(RedisError) {
        if configuration.acceptsEviction { return }
        let connection: Link.ReadyConnection = try await connectionThroughFailover()
        guard let first = connection.info.memory else { return }
        let isDue: Bool = evictionGuard.withLock {
            $0.needsReading(first: (first, connection.since), now: runtime.now)
        }
        guard isDue, let memory = await memory() else { return }
        let remedy: String =
            "set its maxmemory-policy to noeviction, or accept the risk with ?eviction=accept in its URL"
        switch evictionGuard.withLock({ $0.judge(memory, at: runtime.now) }) {
        case .accept: break
        case .warn(let policy):
            Logger(label: "holdfast.store").warning(
                "the store \(server) will evict jobs and runs when its memory is full (\(policy)): \(remedy)")
        case .refuse(let policy, let evicted):
            throw RedisError(
                .handshakeRefused, .notSent,
                "the store takes no new work, because it evicts keys (\(policy), \(evicted) so far), and jobs and runs "
                    + "may be among them: give it more memory, \(remedy)", server: server)
        }
    }
}
