import HoldfastRedis
package import HoldfastRuntime

/// Counts for how long strict writes have held the commit locks of their databases alone. Only workers can see that, so
/// they add it to a hash for each second, which has the microseconds of each database.
package struct CommitLockLog: Sendable {
    private static let keptSeconds = 120

    private let store: RunStore

    package init(_ store: RunStore) { self.store = store.installation.first }

    /// Does not wait for the store, because no step should be slower for a statistic.
    package func add(_ held: Duration, in database: String) {
        let key = key(ofSecond: Int(store.client.runtime.wallTime.seconds))
        let microseconds = RedisArgument(held.nanoseconds / 1000)
        let commands = [
            RedisCommand.encodePrefix("HINCRBY", [key, RedisArgument(database), microseconds], missing: 0),
            RedisCommand.encodePrefix("EXPIRE", [key, RedisArgument(Self.keptSeconds)], missing: 0),
        ]
        for command in commands { store.client.submit(command, to: IgnoredReply.shared, tag: 0) }
    }

    /// For each database, the share of each of the last seconds in which its lock was held. It may lack some zeros.
    package func shares(since start: WallTime) async throws(RunError) -> [String: [Double]] {
        let now = Int(store.client.runtime.wallTime.seconds)
        let seconds = max(min(Int(start.seconds), now), now - Self.keptSeconds)...now
        var shares: [String: [Double]] = [:]
        for reply in try await store.read(all: seconds.map { RedisCommand("HGETALL", key(ofSecond: $0)) }) {
            let texts = (reply.array ?? []).compactMap(\.text)
            for index in stride(from: 1, to: texts.count, by: 2) {
                shares[texts[index - 1], default: []].append((Double(texts[index]) ?? 0) / 1e6)
            }
        }
        return shares
    }

    private func key(ofSecond second: Int) -> RedisArgument { RedisArgument(store.key(.commitLock, "\(second)")) }
}
