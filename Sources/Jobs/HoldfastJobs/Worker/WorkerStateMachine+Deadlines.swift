import HoldfastRuntime

extension WorkerStateMachine {
    /// What must happen because a deadline has passed.
    enum Due {
        case interruption(Execution, Execution.Interruption)
        /// A handler that was told to stop has not returned in time.
        case abandonment(Execution)
    }

    /// What is due by `now`. Also computes the next deadline.
    mutating func due(_ now: Instant) -> [Due] {
        var due: [Due] = []
        nextDeadline = nil
        for entry in entries.values {
            guard let deadline = deadline(of: entry) else { continue }
            if deadline > now {
                _ = addDeadline(deadline)
            } else if entry.abandonAt != nil {
                due.append(.abandonment(entry.execution))
            } else if entry.execution.lease.deadline <= now {
                due.append(.interruption(entry.execution, .leaseExpired))
            } else {
                due.append(.interruption(entry.execution, .timedOut))
            }
        }
        return due
    }

    /// Returns a job to its queue although its handler still runs.
    mutating func abandon(_ execution: Execution, _ now: Instant) {
        guard let entry = entries[execution.id], case .running(_, let since) = entry.handler, entry.recording == .none
        else { return }
        entries[execution.id]?.abandonAt = nil
        complete(execution, .unfinished(begun: true), since: since, now)
    }

    /// - Returns: whether `deadline` is earlier than all that the worker's timer knows of.
    mutating func addDeadline(_ deadline: Instant) -> Bool {
        if let nextDeadline, nextDeadline <= deadline { return false }
        nextDeadline = deadline
        return true
    }

    private func deadline(of entry: Entry) -> Instant? {
        switch (entry.handler, entry.interruption) {
        case (.returned, _): nil
        case (.notStarted, _): entry.execution.lease.deadline
        case (.running(_, let since), nil):
            entry.execution.timeout.map { min(entry.execution.lease.deadline, since.advanced(by: $0)) }
                ?? entry.execution.lease.deadline
        case (.running, _): entry.abandonAt
        }
    }
}
