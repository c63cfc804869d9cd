public import HoldfastRuntime

/// Selects runs. A run must match every member that is set.
public struct RunFilter: Sendable, Hashable {
    /// Any of these. Empty for all.
    public var statuses: Set<RunStatus> = []
    /// Any of these. Empty for all.
    public var agents: [String] = []
    public var thread: String?
    /// The run that started them.
    public var parent: String?
    public var startedBy: String?
    public var labels: [String: String] = [:]
    /// Values of the runs' context.
    public var context: [String: String] = [:]
    /// What a person types to find a run: its id, a label or a context value as `NAME=VALUE`, the value of any label,
    /// or the name of its agent, its thread or its starter.
    public var text: String?
    /// The key of a group of runs that failed for the same reason.
    public var failure: String?
    /// The status last changed at or after this time.
    public var since: WallTime?
    /// The status last changed before this time.
    public var until: WallTime?
    /// Further groups of ``terms``.
    package var furtherTerms: [[String]] = []

    public init() {}

    /// The filter in the terms of the index: a run must have one term of each group. See ``RunIndexScript``.
    package var terms: [[String]] {
        var groups: [[String]] = labels.sorted { $0.key < $1.key }.map { ["label:\($0.key)=\($0.value)"] }
        groups += context.sorted { $0.key < $1.key }.map { ["context:\($0.key)=\($0.value)"] }
        if !agents.isEmpty { groups.append(agents.map { "agent:\($0)" }) }
        for (kind, name) in [("thread", thread), ("parent", parent), ("by", startedBy), ("failure", failure)] {
            if let name { groups.append(["\(kind):\(name)"]) }
        }
        if let text {
            groups.append(["id", "label", "context", "value", "agent", "thread", "by"].map { "\($0):\(text)" })
        }
        return groups + furtherTerms
    }

    /// The range of ``since`` and ``until`` in whole milliseconds, as the index has times. The upper bound is outside.
    package var milliseconds: (from: Int64, before: Int64) {
        (since.map { ($0.microseconds + 999) / 1000 } ?? 0, until.map { ($0.microseconds + 999) / 1000 } ?? .max)
    }

    package func matches(_ run: ListedRun) -> Bool {
        let updated: Int64 = run.place.score
        return (statuses.isEmpty || statuses.contains(run.info.status)) && updated >= milliseconds.from
            && updated < milliseconds.before && terms.allSatisfy { $0.contains(where: run.has) }
    }
}
