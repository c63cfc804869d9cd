import HoldfastLocks
import HoldfastProcess
import HoldfastRuntime
import Synchronization

/// A command that runs while a lock is held, and no longer.
final class LockedChild: Sendable {
    private let command: [[UInt8]]
    private let limit: Duration?
    private let killAfter: Duration
    private let process = Mutex<LeasedProcess?>(nil)

    /// - Parameters:
    ///   - limit: When the command is ended. The lease is renewed until it has ended, so the next holder waits.
    ///   - killAfter: How long the command may take to end after SIGTERM.
    init(_ command: [[UInt8]], limit: Duration?, killAfter: Duration) {
        self.command = command
        self.limit = limit
        self.killAfter = killAfter
    }

    /// Lets the command run as long as the lease is valid now.
    @Sendable func observe(_ event: LockEvent) {
        if case .renewed(let lease) = event { process.withLock { $0 }?.mayRun(until: lease.validUntil) }
    }

    /// Runs the command to its end, and hands signals on to it. When the task is cancelled, because the lease is lost
    /// or a signal came before the command, the command and all its processes are asked to end and then killed.
    ///
    /// - Parameter validUntil: Tells when the lease ends as it is now.
    /// - Throws: `ProcessError` when it cannot be started, `CancellationError` when it was ended early.
    func run(_ lease: LeaseVariables, validUntil: () -> Instant) async throws -> HoldfastProcess.ExitStatus {
        try Task.checkCancellation()
        let started = try await LeasedProcess.start(
            command, variables: lease.variables, until: validUntil(), killAfter: killAfter, handsSignalsOn: true)
        process.withLock { $0 = started }
        // It may have been renewed before anybody could be told.
        started.mayRun(until: validUntil())
        do { return try await wait(for: started) } catch {
            await started.terminate()
            throw error
        }
    }

    private func wait(for process: LeasedProcess) async throws -> HoldfastProcess.ExitStatus {
        guard let limit else { return try await process.waitUnlessCancelled() }
        let runtime = LiveRuntime()
        let raced = await runtime.race(until: runtime.now.advanced(by: limit)) {
            try? await process.waitUnlessCancelled()
        }
        if let status = raced.value { return status }
        try Task.checkCancellation()
        throw CommandFailure(
            "the command was ended: the lock was held for as long as was allowed by --hold-at-most", code: .lost)
    }
}
