/// The place to which ended runs and resting threads move. ``ArchiveGate`` decides when the store must ask it.
package protocol RunArchive: Sendable {
    /// - Parameter recorded: The id of the archive that the store has recorded. It is empty if the store has none.
    /// - Throws: `store` if this process lacks the store's archive, or has another one.
    init(of store: RunStore, recorded: String) async throws(RunError)

    /// Reads the head of an item and some of its chunks, as they were at one moment.
    func item(
        _ kind: ArchiveKind, _ name: String, in partition: Int, with selections: [ArchivedItem.Selection]
    ) async throws(RunError) -> ArchivedItem?
    /// Gives the store the answer to its question: an item, or that there is none.
    func restore(_ item: ArchivedItem?, _ question: ArchiveGate.Question, to store: RunStore) async throws(RunError)
    /// Deletes the items that the store has deleted, and then their tombstones.
    func settle(_ tombstones: [IndexPlace], of kind: ArchiveKind, in store: RunStore) async throws(RunError)
    /// The partitions that have a row for a run. The one that has written last comes first.
    func partitions(of run: String, among count: Int) async throws(RunError) -> [Int]
    /// The names of maps that lie between two bounds, in the order of their bytes.
    func maps(from lower: String, before upper: String, isReversed: Bool, limit: Int) async throws(RunError) -> [String]
    func runs(matching filter: RunFilter, in store: PartitionedRunStore) async throws(RunError) -> any ArchivedRuns
}

/// The part of a list that the archive has. Read the store first, so that a run which moves meanwhile is not missed.
package protocol ArchivedRuns: Sendable {
    /// The next candidates. Those that do not count, such as expired ones, have only a place.
    func page(before cursor: IndexPlace?, limit: Int) async throws(RunError) -> [(place: IndexPlace, run: ListedRun?)]
    /// The number of matches of a filter with at most one condition. Nil if there are too many to count.
    func count() async throws(RunError) -> Int?
    func agents() async throws(RunError) -> [String]
    func failures() async throws(RunError) -> [RunFailure]
}
