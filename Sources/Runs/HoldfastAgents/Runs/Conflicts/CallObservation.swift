import HoldfastLocks
import HoldfastRuntime

/// The reads of a call, or the write that it is about to make. A later observation replaces the earlier one.
public struct CallObservation: Sendable, Hashable {
    /// The claims of a call that has passed its check. They stay open until the journal has the call's end.
    struct Write: Sendable, Hashable {
        /// One for each check, oldest first.
        var claims: [String]
        /// The versions of the written names at the last check.
        var before: [String: NameVersion]
        var needs: [String]
        /// Their version after the write.
        var after: NameVersion
        var time: WallTime?
        /// The tags, and the digests of repeated reads by ``NameRead/id(for:)``, after the write.
        var tags: [EntityTag] = []
        var digests: [String: String] = [:]
        /// The names that a model writes without a read, each with a tool that could read it.
        var unread: [String: String] = [:]
        /// Whether the call has rested on a read.
        var hasReads: Bool = false
        /// For an undo: the names that somebody else has written since its step.
        var overwritten: [String] = []

        var names: [LockName] { (before.keys + needs).compactMap { try? LockName($0) } }
    }

    var reads: ReadSet.Reads = [:]
    /// Whether the reads count although the call fails, because its caller learns something from the error.
    var countsAfterFailure: Bool = false
    /// The reads of the thread or the parent against which the call was checked.
    var inherited: ReadSet.Reads = [:]
    /// The reads that the check has found to be true at a newer version.
    var confirmed: ReadSet.Reads = [:]
    var write: Write?

    /// The names that the call has read, or needs unchanged.
    public var readNames: [String] { (reads.keys.map(ReadSet.name(ofKey:)) + (write?.needs ?? [])).sorted() }
    public var writtenNames: [String] { write?.before.keys.sorted() ?? [] }
}
