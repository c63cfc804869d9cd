import HoldfastLocks

/// A use of locks that a workflow's code must leave to its steps. The code gives up its locks whenever its run waits,
/// and a replay must come to the same result.
enum WorkflowRefusal: Sendable {
    /// A replay may get another slot, so nothing shows whether somebody else had the first one meanwhile.
    case slot
    /// A replay passes the block at another speed, so the limit would end it at another step, or not at all.
    case holdingLimit
    case election
    /// The caller's lease may be another one in each execution, and a worker has none.
    case leaseOfCaller

    func error(for name: LockName) -> LockError {
        .invalid("\(name): a workflow's code cannot \(advice)")
    }

    private var advice: String {
        switch self {
        case .slot:
            "hold a slot of a semaphore, because a replay may get another one: take it inside a step, or give the "
                + "workflow a limit on its concurrent runs"
        case .holdingLimit:
            "limit the holding time of a lock, because a replay would not end the block at the same step: take the "
                + "lock inside a step, or give the block a timeout"
        case .election:
            "take part in an election or observe it, because a replay may find another leader: do that inside a "
                + "step, or let the leader start the run"
        case .leaseOfCaller:
            "re-enter a lock that the run's caller holds, because the run may go on without that caller: take the "
                + "lock in only one of the two"
        }
    }
}
