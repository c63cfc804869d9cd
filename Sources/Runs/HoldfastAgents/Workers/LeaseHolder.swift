import HoldfastJobs

/// The worker or the process that has taken a run's job.
struct LeaseHolder: Sendable {
    let name: String
    let activation: RunJournal.Activation
    /// Whether it must begin nothing new.
    let isStopping: @Sendable () -> Bool
    /// Nil for an ``Attachment``.
    var job: JobContext?
}

extension LeaseHolder {
    init(_ job: JobContext) {
        var activation = RunJournal.Activation(
            queue: job.queue.text, job: job.jobID.text, execution: job.executionID, leaseEnd: { job.leaseDeadline })
        activation.hasCrashed = job.crashes > 0
        self.init(name: job.workerName, activation: activation, isStopping: { job.isWorkerStopping }, job: job)
    }
}
