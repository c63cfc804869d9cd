import HoldfastRuntime

extension WorkerStateMachine {
    struct Interrupted {
        /// The runner whose handler must be cancelled.
        var runner: HandlerRunner?
        var event: WorkerEvent?
    }

    private static let killed = Outcome.failure(
        reason: "the execution was killed on request (kill-horse)", retry: .policy)

    /// Interrupts an execution. Only the first reason counts, and none counts after the handler has returned.
    /// - Returns: nil if this changes nothing.
    mutating func interrupt(_ execution: Execution, _ reason: Execution.Interruption, _ now: Instant) -> Interrupted? {
        guard let entry = entries[execution.id], entry.interruption == nil else { return nil }
        let event: WorkerEvent? =
            switch reason {
            case .leaseLost, .leaseExpired: .leaseLost(execution.info)
            case .stopped: .jobStopped(execution.info)
            case .timedOut, .killed, .stopping: nil
            }
        switch entry.handler {
        case .returned: return nil
        case .notStarted:
            prefetched.removeAll { $0 === execution }
            entries[execution.id]?.handler = .returned
            entries[execution.id]?.interruption = reason
            switch reason {
            case .leaseLost, .stopped: removeRevoked(execution, now)
            case .killed, .leaseExpired, .stopping, .timedOut:
                complete(execution, .unfinished(begun: false), since: now, now)
            }
            return Interrupted(event: event)
        case .running(let runner, let since):
            entries[execution.id]?.interruption = reason
            switch reason {
            case .leaseLost, .leaseExpired, .stopped: entries[execution.id]?.needsRenewal = false
            case .timedOut:
                // The failure is recorded now, because the handler may ignore its cancellation.
                let limit = execution.timeout.map { "\($0.seconds) s" } ?? "its timeout"
                complete(
                    execution, .failure(reason: "the job took longer than \(limit)", retry: .policy), since: since, now)
            case .killed: complete(execution, Self.killed, since: since, now)
            case .stopping:
                let abandonAt = now.advanced(by: limits.unwinding)
                entries[execution.id]?.abandonAt = abandonAt
                _ = addDeadline(abandonAt)
            }
            return Interrupted(runner: runner, event: event)
        }
    }

    /// The first request lets running jobs finish, the second one stops them. Both return the prefetched jobs.
    /// - Returns: the executions to interrupt.
    mutating func requestShutdown(atOnce: Bool, _ now: Instant) -> [Execution] {
        if phase == .stopping { return [] }
        phase = atOnce || phase == .draining ? .stopping : .draining
        returnPrefetched(now)
        return phase == .stopping ? running : []
    }
}
