import CoreMetrics
import HoldfastRedis
package import HoldfastRuntime

/// The state of a table in a user's database, whose rows start runs and send events once they are committed. Only
/// clients can reach that table, so they report it.
package struct OutboxReport: Sendable, Hashable {
    /// A relay reports every few seconds.
    private static let patience: Duration = .seconds(30)

    package let name: String
    package let waiting: Int
    /// The rows that the store has refused.
    package let failed: Int
    /// When the oldest waiting row was written.
    package let oldest: WallTime?
    package let time: WallTime
    /// False if a client that writes rows has reported, because it has found no relay.
    package let isOfRelay: Bool

    package init(name: String, waiting: Int, failed: Int, oldest: WallTime?, time: WallTime, isOfRelay: Bool) {
        self.name = name
        self.waiting = waiting
        self.failed = failed
        self.oldest = oldest
        self.time = time
        self.isOfRelay = isOfRelay
    }

    package func hasRelay(at now: WallTime) -> Bool { isOfRelay && now < time.advanced(by: Self.patience) }

    package func lag(at now: WallTime) -> Double { oldest.map { max(0, now.seconds - $0.seconds) } ?? 0 }

    package func isBehind(at now: WallTime) -> Bool { lag(at: now) > Self.patience.seconds }

    /// The name, the help text and the value of each of its metrics.
    package func gauges(at now: WallTime) -> [(name: String, help: String, value: Double)] {
        [
            ("holdfast_outbox_relay_up", "Whether a worker relays the outbox.", hasRelay(at: now) ? 1 : 0),
            ("holdfast_outbox_waiting", "Starts and events that wait for the relay.", Double(waiting)),
            ("holdfast_outbox_oldest_seconds", "How long the oldest of them has waited.", lag(at: now)),
            ("holdfast_outbox_failed", "Starts and events that the store has refused.", Double(failed)),
        ]
    }

    fileprivate var json: JSONValue {
        [
            "name": .string(name), "waiting": .integer(Int64(waiting)), "failed": .integer(Int64(failed)),
            "relay": .bool(isOfRelay),
            "oldest": oldest.map { .integer($0.microseconds) } ?? .null, "at": .integer(time.microseconds),
        ]
    }

    fileprivate init(_ json: JSONValue) {
        self.init(
            name: json["name"]?.string ?? "", waiting: Int(json["waiting"]?.integer ?? 0),
            failed: Int(json["failed"]?.integer ?? 0),
            oldest: json["oldest"]?.integer.map(WallTime.init(microseconds:)),
            time: WallTime(microseconds: json["at"]?.integer ?? 0), isOfRelay: json["relay"] == true)
    }
}

extension AgentRuns {
    /// An outbox of which nobody has reported for so long is no longer in use.
    private static let outboxLifetime: Duration = .seconds(7 * 86_400)

    private var outboxKey: RedisArgument { RedisArgument(store.first.key(.outbox, "reports")) }

    /// The newest report of each outbox, by their names.
    package func outboxes(at now: WallTime) async throws(RunError) -> [OutboxReport] {
        try await allOutboxes().filter { now < $0.time.advanced(by: Self.outboxLifetime) }
    }

    package func record(_ report: OutboxReport) async throws(RunError) {
        let known: [OutboxReport] = try await allOutboxes()
        if !report.isOfRelay, known.contains(where: { $0.name == report.name && $0.hasRelay(at: report.time) }) {
            return
        }
        for old in known where old.time.advanced(by: Self.outboxLifetime) <= report.time {
            _ = try await store.first.send(RedisCommand("HDEL", outboxKey, RedisArgument(old.name)))
        }
        _ = try await store.first.send(
            RedisCommand("HSET", outboxKey, RedisArgument(report.name), RedisArgument(report.json.text)))
        for gauge in report.gauges(at: report.time) where report.isOfRelay {
            Meter(label: gauge.name, dimensions: [("outbox", report.name)]).set(gauge.value)
        }
    }

    /// Asks the relay of each database to delete the rows that Holdfast keeps there for a run.
    func announceErasure(of run: String, to outboxes: [OutboxReport]) async throws(RunError) {
        let now = RedisArgument(client.runtime.wallTime.microseconds)
        let life = RedisArgument(Self.outboxLifetime.milliseconds)
        for key in outboxes.map({ erasuresKey($0.name) }) {
            _ = try await store.first.send(RedisCommand("ZADD", key, now, RedisArgument(run)))
            _ = try await store.first.send(RedisCommand("PEXPIRE", key, life))
        }
    }

    /// The next erased runs whose rows a relay must delete, each with the seconds since its erasure.
    package func erasures(for outbox: String, after done: [String]) async throws(RunError) -> [String: Double] {
        let key: RedisArgument = erasuresKey(outbox)
        _ = try await store.first.read(all: done.map { RedisCommand("ZREM", key, RedisArgument($0)) })
        let runs = try await store.first.send(RedisCommand("ZRANGE", key, 0, 99)).array?.compactMap(\.text) ?? []
        let times = try await store.first.read(all: runs.map { RedisCommand("ZSCORE", key, RedisArgument($0)) })
        var ages: [String: Double] = [:]
        for (run, time) in zip(runs, times) {
            ages[run] = time.text.flatMap { Double($0) }.map { client.runtime.wallTime.seconds - $0 / 1e6 }
        }
        return ages
    }

    private func erasuresKey(_ outbox: String) -> RedisArgument {
        RedisArgument(store.first.key(.outbox, "erased:\(outbox)"))
    }

    private func allOutboxes() async throws(RunError) -> [OutboxReport] {
        let reply: RedisReply = try await store.first.send(RedisCommand("HVALS", outboxKey))
        let stored: [JSONValue] = (reply.array ?? []).compactMap { $0.text.flatMap { try? JSONValue(text: $0) } }
        return stored.map { OutboxReport($0) }.sorted { $0.name < $1.name }
    }
}
