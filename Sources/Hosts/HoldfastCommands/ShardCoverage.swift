import ArgumentParser
import HoldfastRedis

/// Decides what each command does while a shard of the store's cluster is down.
enum ShardCoverage {
    /// They show what the other shards have, and then fail with the name of the missing one.
    private static var lists: [any ParsableCommand.Type] {
        [
            InfoCommand.self, QueueList.self, JobList.self, FailedList.self, LimitsCommand.self, CronList.self,
            AgentList.self, RunsCommand.self, AgentApprovals.self,
        ]
    }

    /// They do one thing and end, so they do not wait for a shard that has no replica left.
    private static var brief: [any ParsableCommand.Type] {
        let groups: [any ParsableCommand.Type] = [
            QueueCommand.self, JobCommand.self, FailedCommand.self, WorkersCommand.self, CronCommand.self,
            AgentCommand.self, EffectsCommand.self,
        ]
        let lasting: [any ParsableCommand.Type] = [JobWait.self, CronRun.self, AgentRun.self, AgentWatch.self]
        let members: [any ParsableCommand.Type] = groups.flatMap { $0.configuration.subcommands }
        return [EnqueueCommand.self] + members.filter { member in !lasting.contains { $0 == member } }
    }

    static func around(_ command: any ParsableCommand.Type, _ body: () async throws -> Void) async throws {
        guard lists.contains(where: { $0 == command }) else {
            let policy: OutagePolicy = brief.contains { $0 == command } ? .failFast : .wait
            return try await policy.apply(body)
        }
        let read: PartialRead = PartialRead()
        try await OutagePolicy.skip(read).apply(body)
        if let gap = read.gap { throw CommandFailure(gap, code: .unavailable) }
    }
}

extension PartialRead {
    /// Says what the output lacks; nil if it is complete.
    var gap: String? {
        let shards: [String] = missing.map(\.description)
        if shards.isEmpty { return nil }
        return "this is incomplete, because \(shards.joined(separator: ", and ")): run 'holdfast cluster doctor'"
    }
}
