import CProcess
import Glibc
public import HoldfastRuntime
import Synchronization

/// A child process of this process. It is collected as soon as it ends, even if no task waits for it.
public final class ChildProcess: Sendable {
    public let pid: Int32
    /// The command that started the process.
    public let command: Command
    /// Its standard input, if the command asked for a pipe.
    public let input: PipeWriter?
    /// Its standard output, if the command asked for a pipe.
    public let output: PipeReader?
    /// Its standard error, if the command asked for a pipe.
    public let error: PipeReader?

    private enum State {
        case running(pidfd: Int32, waiters: [UInt64: CheckedContinuation<ExitStatus?, Never>], nextWaiter: UInt64)
        /// `kept`: its pidfd while it is not collected yet, see `Command.keepsGroup`.
        case ended(ExitStatus, kept: Int32?)
    }
    private let state: Mutex<State>

    init(pid: Int32, pidfd: Int32, command: Command, input: PipeWriter?, output: PipeReader?, error: PipeReader?) {
        self.pid = pid
        self.command = command
        self.input = input
        self.output = output
        self.error = error
        state = Mutex(.running(pidfd: pidfd, waiters: [:], nextWaiter: 0))
        watch(pidfd)
    }

    /// The exit status; nil while the process is running.
    public var exitStatus: ExitStatus? {
        state.withLock { state in
            if case .ended(let status, _) = state { status } else { nil }
        }
    }

    public var isRunning: Bool { exitStatus == nil }

    /// Waits until the process has ended. Cancelling the task does not shorten the wait, because the process would
    /// still be running. To end the wait, send the process a signal, or use `waitUnlessCancelled`.
    public func wait() async -> ExitStatus {
        let status = await withCheckedContinuation { addWaiter($0) }
        guard let status else { preconditionFailure("a wait that nobody may cancel was cancelled") }
        return status
    }

    /// Waits until the process has ended. Throws as soon as the waiting task is cancelled, and does not end the process
    /// then.
    public func waitUnlessCancelled() async throws(CancellationError) -> ExitStatus {
        let waiter = Mutex<UInt64?>(nil)
        let status = await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                waiter.withLock { $0 = addWaiter(continuation) }
                // A cancellation that came before the waiter was known is repeated here.
                if Task.isCancelled { cancel(waiter.withLock { $0 }) }
            }
        } onCancel: {
            cancel(waiter.withLock { $0 })
        }
        guard let status else { throw CancellationError() }
        return status
    }

    /// Sends a signal to the process.
    /// - Returns: False when the process has ended. The signal never reaches a later process with the same number.
    @discardableResult
    public func signal(_ signal: Signal) -> Bool {
        state.withLock { state in
            guard case .running(let pidfd, _, _) = state else { return false }
            return cprocess_signal(pidfd, signal.rawValue) == 0
        }
    }

    /// Sends a signal to the child's process group, which the command must have asked for. It works only while the
    /// child is running or, with `Command.keepsGroup`, until `releaseGroup`. After that the group's number may have
    /// been reused.
    @discardableResult
    public func killGroup(_ signal: Signal = .kill) -> Bool {
        precondition(command.grouping != .shared, "the group of this child is its parent's, which must not be killed")
        return state.withLock { state in
            if case .ended(_, kept: nil) = state { return false }
            return Glibc.kill(-pid, signal.rawValue) == 0
        }
    }

    /// Releases the numbers of an ended child that `Command.keepsGroup` kept. While the child is running, the call does
    /// nothing. Releasing this object has the same effect.
    public func releaseGroup() {
        state.withLock { state in
            guard case .ended(let status, .some(let pidfd)) = state else { return }
            var signalled = false
            var value: Int32 = 0
            ProcessThread.shared.remove(keptGroup: pid)
            _ = cprocess_reap(pidfd, false, &signalled, &value)
            ProcessThread.shared.remove(child: pid)
            close(pidfd)
            state = .ended(status, kept: nil)
        }
    }

    deinit { releaseGroup() }

    /// Asks the process to end, and kills it after `grace`, together with its group if it leads one. Returns when it
    /// has ended. A stopped process is resumed, so that it can end. Cancelling the caller has no effect, because this
    /// is clean-up.
    @discardableResult
    public func terminate(grace: Duration, runtime: any Runtime = LiveRuntime()) async -> ExitStatus {
        signal(.terminate)
        signal(.resume)
        return await awaitEnd(within: grace, runtime, force: { self.endByForce() }, wait: { await self.wait() })
    }
}

extension ChildProcess {
    private func endByForce() {
        if command.grouping == .shared { signal(.kill) } else { killGroup(.kill) }
    }

    private func watch(_ pidfd: Int32) {
        ProcessThread.shared.whenReady(pidfd) { self.collect(pidfd) }
    }

    /// Runs on the process thread once the process has ended.
    private func collect(_ pidfd: Int32) {
        let waiters: [CheckedContinuation<ExitStatus?, Never>]? = state.withLock { state in
            guard case .running(_, let waiters, _) = state else {
                preconditionFailure("process \(pid) ended twice")
            }
            var signalled = false
            var value: Int32 = 0
            let reaped = cprocess_reap(pidfd, command.keepsGroup, &signalled, &value)
            if reaped == 0 { return nil }
            precondition(reaped == 1, "process \(pid) was collected by somebody else: \(ProcessError.text(-reaped))")
            ProcessThread.shared.forget(pidfd)
            if !command.keepsGroup {
                ProcessThread.shared.remove(child: pid)
                close(pidfd)
            }
            state = .ended(
                signalled ? .signalled(value) : .exited(value), kept: command.keepsGroup ? pidfd : nil)
            return Array(waiters.values)
        }
        guard let waiters else { return watch(pidfd) }
        let status = exitStatus
        for waiter in waiters { waiter.resume(returning: status) }
    }

    /// Resumes at once if the process has ended. Returns the waiter's number otherwise.
    @discardableResult
    private func addWaiter(_ continuation: CheckedContinuation<ExitStatus?, Never>) -> UInt64? {
        let (ended, number): (ExitStatus?, UInt64?) = state.withLock { state in
            switch state {
            case .ended(let status, _): return (status, nil)
            case .running(let pidfd, var waiters, let next):
                waiters[next] = continuation
                state = .running(pidfd: pidfd, waiters: waiters, nextWaiter: next + 1)
                return (nil, next)
            }
        }
        if let ended { continuation.resume(returning: ended) }
        return number
    }

    private func cancel(_ number: UInt64?) {
        guard let number else { return }
        let waiter: CheckedContinuation<ExitStatus?, Never>? = state.withLock { state in
            guard case .running(let pidfd, var waiters, let next) = state else { return nil }
            let waiter = waiters.removeValue(forKey: number)
            state = .running(pidfd: pidfd, waiters: waiters, nextWaiter: next)
            return waiter
        }
        waiter?.resume(returning: nil)
    }
}
