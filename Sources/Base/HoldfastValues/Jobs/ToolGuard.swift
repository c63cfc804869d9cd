/// A rule of a tool that only the call of a run can keep, and no plain job.
package enum ToolGuard: String, Sendable, CaseIterable {
    case approval
    /// The locks of the names that the tool writes.
    case locks
}
