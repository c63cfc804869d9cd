/// What the holder of a token may do. No scope includes another.
public enum AccessScope: String, Sendable, Hashable, CaseIterable {
    /// See runs, approvals, jobs, locks, values and metrics.
    case read
    /// Start runs and jobs, follow the own runs, send messages, take locks, write values, documents and facts.
    case run
    /// Answer the questions of runs.
    case approve
    /// Cancel and requeue jobs; delete runs, and change many runs at once.
    case operate
}
