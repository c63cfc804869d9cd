import Synchronization

/// Lets the owner of a worker say how much its handlers can take on.
extension Worker {
    /// Why the handlers can run no job for now. While it is set, the worker takes none, and is not healthy.
    package var obstacle: String? { state.withLock { $0.machine.obstacle } }

    package func setObstacle(_ reason: String?) { changeSlots { $0.obstacle = reason } }

    /// Takes so many jobs beyond the concurrency, because as many handlers only wait.
    package func setWaitingCount(_ count: Int) { changeSlots { $0.waitingCount = count } }

    private func changeSlots(_ change: (inout WorkerStateMachine) -> Void) {
        state.withLock { change(&$0.machine) }
        for partition in partitions { checkQueues(in: partition) }
    }
}
