/// The results of a ``JobLoad``.
package struct JobFigures: Sendable {
    package var jobs: Int
    /// Enqueueing one job per call, by ``JobLoad/producers`` callers.
    package var enqueue = Throughput(operations: 0, elapsed: .zero)
    /// Enqueueing ``JobLoad/bulk`` jobs per call.
    package var bulk = Throughput(operations: 0, elapsed: .zero)
    package var drain = Throughput(operations: 0, elapsed: .zero)
    /// The time from the moment a job is due to be enqueued to the first step of its handler.
    package var pickup = Latencies()
    /// The number of command batches that the workers wrote while the jobs ran, including renewals and heartbeats.
    package var roundTrips = 0
    /// The processor time of this process while the jobs ran.
    package var cpu: Duration = .zero
    /// The largest memory of this process while the jobs ran, in bytes.
    package var resident = 0
    /// The longest time in which no job was enqueued or run.
    var outage: Duration = .zero
    /// The server's work while the jobs ran.
    var server: ServerMeters?

    init(jobs: Int) { self.jobs = jobs }

    package var roundTripsPerJob: Double { perJob(Double(roundTrips)) }
    /// False if the server does not allow `INFO`. Then its commands and its processor time are given as zero.
    package var hasServerFigures: Bool { server != nil }
    /// The number of commands that the server executed per job, including those inside scripts.
    package var commandsPerJob: Double { perJob(Double(server?.commands ?? 0)) }
    package var cpuPerJob: Duration { jobs > 0 ? cpu / jobs : .zero }
    /// The server's processor time per job. The kernel counts it in ticks of some milliseconds, so it is inaccurate for
    /// few jobs.
    package var serverCPUPerJob: Duration { jobs > 0 ? (server?.cpu ?? .zero) / jobs : .zero }

    private func perJob(_ amount: Double) -> Double { jobs > 0 ? amount / Double(jobs) : 0 }
}
