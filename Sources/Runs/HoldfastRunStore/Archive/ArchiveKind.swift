/// The kinds of items that move to the archive.
package enum ArchiveKind: String, Sendable, CaseIterable {
    /// An ended run, with its journal, stream and attachments.
    case run
    /// The memory and the reads of a thread without an active run.
    case thread
    /// The checkpoints of a framework's thread; see ``CheckpointThread``.
    case map
}
