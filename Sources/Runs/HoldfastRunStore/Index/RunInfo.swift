public import HoldfastRuntime

/// The state of a run, as lists show it.
public struct RunInfo: Sendable, Hashable, Codable {
    public let id: String
    public let status: RunStatus
    /// The name of the agent.
    public let agent: String
    public let thread: String?
    /// The run that started this run.
    public let parent: String?
    public let created: WallTime
    /// When the status last changed.
    public let updated: WallTime
    /// How many answers the model has given.
    public let turns: Int
    /// The tokens of this run and of the runs that it started.
    public let usage: TokenUsage
}

extension RunInfo {
    init(_ record: RunRecord) {
        self.init(
            id: record.run, status: record.status, agent: record.agent, thread: record.thread, parent: record.parent,
            created: record.created, updated: record.updated, turns: Int(record.summary["turns"]?.integer ?? 0),
            usage: record.usage)
    }
}
