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
        let activation: RunJournal.Activation = RunJournal.Activation(
            queue: job.queue.text, job: job.jobID.text, execution: job.executionID, leaseEnd: { job.leaseDeadline })
        self.init(name: job.workerName, activation: activation, isStopping: { job.isWorkerStopping }, job: job)
    }
}
