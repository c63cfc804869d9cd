import HoldfastJobs
import HoldfastRedis
package import HoldfastRuntime

/// Runs that failed, or reached a limit, for the same reason.
package struct RunFailure: Sendable, Hashable {
    /// See ``RunFilter/failure``.
    package let key: String
    /// The reason of the newest one.
    package let reason: String
    package let count: Int
    package let last: WallTime
}

/// The usage of an agent's runs.
package struct AgentUsage: Sendable, Hashable {
    package var tokens: TokenUsage = TokenUsage()
    package var cost: Double = 0
    /// A run that was continued counts with each of its ends.
    package var ended: [RunStatus: Int] = [:]
}

extension AgentRuns {
    /// The number of runs in the store, by agent and status.
    package func counts() async throws(RunError) -> [String: [RunStatus: Int]] {
        try await updateIndex()
        var counts: [String: [RunStatus: Int]] = [:]
        for (status, agent, count) in Self.amounts(try await store.send(RedisCommand("HGETALL", indexKey("counts")))) {
            if let status = RunStatus(rawValue: status) { counts[agent, default: [:]][status] = Int(count) }
        }
        return counts
    }

    /// The 200 most recent reasons of failures. Those with the most runs come first.
    package func failures() async throws(RunError) -> [RunFailure] {
        try await updateIndex()
        let recent: RedisReply = try await store.send(RedisCommand("ZREVRANGE", indexKey("failures"), 0, 199))
        let keys: [String] = (recent.array ?? []).compactMap(\.text)
        let replies: [RedisReply] = try await read(
            all: keys.flatMap { key -> [RedisCommand] in
                let sets: [RedisArgument] = ["failed", "stopped"].map { indexKey("\($0):failure:\(key)") }
                return sets.map { RedisCommand("ZCARD", $0) }
                    + sets.map { RedisCommand("ZREVRANGE", $0, 0, 0, "WITHSCORES") }
            })
        var groups: [String: (key: String, count: Int)] = [:]
        for (number, key) in keys.enumerated() {
            let own: ArraySlice<RedisReply> = replies.dropFirst(4 * number).prefix(4)
            guard let newest = own.suffix(2).flatMap(IndexPlace.all).max() else { continue }
            groups[newest.id] = (key, own.prefix(2).reduce(0) { $0 + Int($1.integer ?? 0) })
        }
        let failures: [RunFailure] = try await listed(Array(groups.keys)).compactMap { run in
            guard let group = groups[run.info.id], let reason = run.reason else { return nil }
            return RunFailure(key: group.key, reason: reason, count: group.count, last: run.info.updated)
        }
        return failures.sorted { ($0.count, $0.key) > ($1.count, $1.key) }
    }

    /// Each agent's usage since the index began. A run's tokens count when its status changes.
    package func usage() async throws(RunError) -> [String: AgentUsage] {
        try await updateIndex()
        return Self.usage(try await store.send(RedisCommand("HGETALL", RedisArgument("\(store.keys.prefix):hf:usage"))))
    }

    /// The same for each of these days.
    /// - Parameter days: Counted from 1970, in UTC.
    package func usage(on days: [Int]) async throws(RunError) -> [[String: AgentUsage]] {
        try await updateIndex()
        return try await read(all: days.map { RedisCommand("HGETALL", RedisArgument(store.key("usage", "\($0)"))) })
            .map(Self.usage)
    }

    private static func usage(_ reply: RedisReply) -> [String: AgentUsage] {
        var agents: [String: AgentUsage] = [:]
        for (what, agent, amount) in amounts(reply) {
            var usage: AgentUsage = agents[agent] ?? AgentUsage()
            switch what {
            case "input": usage.tokens.input = Int(amount)
            case "output": usage.tokens.output = Int(amount)
            case "cost": usage.cost = amount
            default: if let status = RunStatus(rawValue: what) { usage.ended[status] = Int(amount) }
            }
            agents[agent] = usage
        }
        return agents
    }

    /// Reads a hash whose fields are `WHAT:AGENT`.
    private static func amounts(_ reply: RedisReply) -> [(what: String, agent: String, amount: Double)] {
        let fields: [String] = (reply.array ?? []).map { $0.text ?? "" }
        return stride(from: 0, to: fields.count - 1, by: 2).compactMap { index in
            let parts: [String] = fields[index].unicodeScalars.split(separator: ":", maxSplits: 1).map { String($0) }
            guard parts.count == 2, let amount = Double(fields[index + 1]) else { return nil }
            return (parts[0], parts[1], min(amount, 1e18))
        }
    }
}
