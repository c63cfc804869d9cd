import HoldfastRuntime
import NIOCore
import Synchronization

/// SwiftNIO's event loop as a strand, and as a task executor (NIO itself offers none for tasks).
///
/// A task on this executor saves thread hops, which cost 10 to 17 us each, more than the transport itself. Run a whole
/// loop on it, not single operations: to enter it for each one gained with one caller and lost with 16.
final class NIOStrand: Strand, TaskExecutor {
    let loop: any EventLoop
    private let jobs = Mutex(Jobs())

    private struct Jobs {
        var waiting: [UnownedJob] = []
        /// Empty, but for its room.
        var spare: [UnownedJob] = []
    }

    init(_ loop: any EventLoop) { self.loop = loop }

    func execute(_ work: @escaping @Sendable () -> Void) { loop.execute(work) }

    func schedule(after delay: Duration, _ work: @escaping @Sendable () -> Void) -> any StrandTimer {
        NIOTimer(scheduled: loop.scheduleTask(in: .nanoseconds(max(0, delay.nanoseconds))) { work() })
    }

    var isCurrent: Bool { loop.inEventLoop }

    var executor: any TaskExecutor { self }

    /// One task of the loop for all jobs that come up before it: for each of its tasks it has an object and two turns
    /// of a lock.
    func enqueue(_ job: consuming ExecutorJob) {
        let unowned = UnownedJob(job)
        let isFirst = jobs.withLock { jobs in
            jobs.waiting.append(unowned)
            return jobs.waiting.count == 1
        }
        if isFirst { loop.execute { self.runJobs() } }
    }

    private func runJobs() {
        var now = jobs.withLock { jobs in exchange(&jobs.waiting, with: exchange(&jobs.spare, with: [])) }
        for job in now { job.runSynchronously(on: asUnownedTaskExecutor()) }
        now.removeAll(keepingCapacity: true)
        jobs.withLock { jobs in jobs.spare = now }
    }
}

private struct NIOTimer: StrandTimer {
    let scheduled: Scheduled<Void>

    func cancel() { scheduled.cancel() }
}
