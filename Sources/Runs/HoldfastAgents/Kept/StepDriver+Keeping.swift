import HoldfastRuntime

extension StepDriver {
    /// Waits in memory for the next activation, if the store has just been told that this process keeps the execution.
    /// - Returns: false if the code must leave the run.
    mutating func awaitResumption() async throws(RunError) -> Bool {
        guard let kept = source.kept, executor.journal.keeper != nil else { return false }
        repeat {
            await executor.host.locks.releaseAll()
            let since: Instant = executor.runtime.now
            let idle: KeptExecution.Idle = KeptExecution.Idle(
                owned: executor.journal.position, bytes: executor.journal.bytes, stream: executor.stream)
            guard let next = await kept.awaitResumption(idle) else { return false }
            try await executor.adopt(next, after: since.duration(to: executor.runtime.now))
        } while try await !executor.admit(kept.setting.admission.afterBeginning)
        try await executor.beginAgain()
        return true
    }
}

extension CallExecutor {
    fileprivate mutating func adopt(_ next: KeptExecution.Resumption, after pause: Duration) async throws(RunError) {
        host.isStopping = next.owner.isStopping
        journal.adopt(next.owner.activation, wakes: next.record.wakes, after: pause)
        host.isParked = next.record.isParked
        apply(try await journal.look())
    }

    /// The store checks the owner of this write, so nothing is called before the activation has proved its lease.
    fileprivate mutating func beginAgain() async throws(RunError) {
        witness?.beginActivation(after: journal.seen)
        record(.begun(worker: host.name, opening: nil))
        journal.isBeginning = true
        try await commit()
    }
}
