import HoldfastRuntime

/// Checks that no job is started again while the lease of its living worker holds.
///
/// A worker records an execution only after the store has begun its lease, and may stall in between. So the lease
/// counts from the job's enqueueing, which is certainly earlier. Complexity: O(n f) for n events and f faults.
package enum JobLeaseCheck {
    package static let guarantee = "a living worker keeps its jobs for their lease"

    package static func judge(_ history: History, lease: Duration) -> Judgement {
        var judgement = Judgement(guarantee)
        // The store measures leases with another clock.
        let certain = (lease * 0.9).nanoseconds
        let killed = Set(history.faults.filter { $0.kind == "kill" }.map(\.target))
        let pauses = history.faults.filter { $0.kind == "pause" }
        let runs = Dictionary(grouping: history.operations(HistoryFunction.run), by: \.key)
        var paused = 0
        var takenOver = 0
        for job in history.operations(HistoryFunction.enqueue) {
            let end = job.invoked + certain
            let executions = (runs[job.key] ?? []).filter { $0.invoked < end }
            paused += executions.count { run in
                guard let completed = run.completed else { return false }
                return pauses.contains { $0.target == run.client && (run.invoked...completed).contains($0.began) }
            }
            for (first, second) in zip(executions, executions.dropFirst()) {
                let worker = first.client ?? "its worker"
                let isOpen = first.completed == nil && first.error == nil
                if isOpen, killed.contains(worker) {
                    takenOver += 1
                } else if isOpen || first.error == "stale" {
                    // After any other end, the worker has given the job up itself.
                    let sentence = "the job \(job.key) was started again while \(worker) lived and had its lease"
                    judgement.accuse(Violation(sentence, [job, first, second], in: history))
                }
            }
        }
        if paused == 0 { judgement.doubt("no worker was paused in a job, and finished it afterwards") }
        judgement.count("finished after a pause", paused)
        judgement.count("taken from a dead worker before the lease's end", takenOver)
        return judgement
    }
}
