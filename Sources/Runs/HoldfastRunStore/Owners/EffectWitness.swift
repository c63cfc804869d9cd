public import HoldfastLocks
import HoldfastRedis
import HoldfastRuntime

/// Keeps a run from repeating an effect that the store has forgotten, as after a power failure, a failover without the
/// commit barrier, or a restore from a backup.
///
/// Before a call with an effect begins, its worker leaves a mark on a majority of the lock nodes. If they have marks
/// that the run's journal lacks, the call waits for a person. While no majority answers, such calls wait. A store
/// that is its own lock node has no witness.
public struct EffectWitness: Sendable {
    /// The lock nodes for the marks. Nil means those of the worker's `HandlerRegistry`, if it has any.
    public var locks: LockCluster?
    /// How long the marks of a run stay after its last one. It should exceed the age of the oldest backup.
    public var lifetime: Duration

    public init(locks: LockCluster? = nil, lifetime: Duration = .seconds(48 * 3600)) {
        self.locks = locks
        self.lifetime = lifetime
    }

    /// - Parameter workersLocks: Used if the witness has no lock nodes of its own.
    package func marks(of run: String, in store: RunStore, workersLocks: LockCluster? = nil) -> MarkLog? {
        nodes(workersLocks).map { MarkLog(name(of: run, in: store), on: $0, lifetime: lifetime) }
    }

    /// If the store forgets even that the run was created, the run's own marks raise the question.
    package func work(of record: RunRecord, in store: RunStore, workersLocks: LockCluster?) -> WorkWitness? {
        nodes(workersLocks).map {
            let run: String = "\(name(of: record.run, in: store))@\(record.created.microseconds)"
            return WorkWitness(run: run, nodes: $0, lifetime: lifetime)
        }
    }

    private func nodes(_ workersLocks: LockCluster?) -> LockCluster? { (locks ?? workersLocks)?.asWitness }

    /// A run that the store has forgotten may come back in another partition.
    private func name(of run: String, in store: RunStore) -> String {
        store.whole.configuration.key(store.recordKey(run))
    }
}

extension AgentRuns {
    /// Deletes the marks of a run that was deleted, so that a new run with its id raises no question. It needs
    /// ``EffectWitness/locks``. Marks on nodes that do not answer stay until they expire.
    public func deleteMarks(of run: String) async { await witness?.marks(of: run, in: store.first)?.remove() }
}
