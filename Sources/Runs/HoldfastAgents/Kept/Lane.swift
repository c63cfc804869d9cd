import Synchronization

/// The way by which runs return to the process that keeps their executions; see `Subqueues`.
final class Lane: Sendable {
    /// Empty for a caller that executes its own run, because it watches that run itself.
    let name: String
    private let hasMark: Atomic<Bool> = Atomic(false)

    init(_ name: String) { self.name = name }

    /// A worker whose runs never wait need not look at its lane.
    var isUsed: Bool { hasMark.load(ordering: .acquiring) }

    /// The mark of an entry `waiting`, after which the run returns here.
    func mark(for worker: String) -> EntryMark {
        hasMark.store(true, ordering: .releasing)
        return .returnsTo(lane: name, worker: worker)
    }
}
