import Glibc
package import HoldfastProcess
package import HoldfastRuntime
import Synchronization

/// Runs `body` and cancels it when SIGINT or SIGTERM arrives, or when the terminal is closed, so that it stops in order
/// what it started. Another signal a second or more later ends the process at once. A command may answer signals by
/// itself, see `Interruption.handle`.
package func withInterruption(
    runtime: any Runtime = LiveRuntime(), _ body: sending @escaping @isolated(any) () async throws -> Void
) async throws {
    let interruption = Interruption(runtime: runtime)
    let signals = [Signal.interrupt, .terminate] + (Signal.hangUp.wasIgnored ? [] : [.hangUp])
    let handlers = try signals.map { signal in
        try SignalHandler(signal) {
            guard interruption.signalled(signal) else { return }
            Interruption.endByControlC()
            _exit(Interruption.exitStatus)
        }
    }
    defer { for handler in handlers { handler.remove() } }
    let work = Task {  // tidy:allow seam because a signal handler must be able to cancel it
        try await Interruption.$current.withValue(interruption) { try await body() }
    }
    interruption.watch(work)
    do { try await work.value } catch {
        // Whatever gave up first because of the signal: the signal is the reason.
        if interruption.isInterrupted { throw CancellationError() }
        throw error
    }
    if interruption.isInterrupted { throw CancellationError() }
}

/// Whether signals came, and what they do to the command that runs now.
package final class Interruption: Sendable {
    /// That of the present command; nil outside of `withInterruption`.
    @TaskLocal package static var current: Interruption?

    /// The exit status of a process that SIGINT or SIGTERM has ended.
    package static let exitStatus: Int32 = 130

    private struct State {
        var work: Task<Void, any Error>?
        var signals = 0
        var last: Instant?
        var isReading: Bool = false
        var handler: (@Sendable (_ signals: Int) -> Void)?
        var isIgnored: @Sendable (Signal) -> Bool = { _ in false }
    }

    private let runtime: any Runtime
    private let state = Mutex(State())

    package init(runtime: any Runtime) { self.runtime = runtime }

    /// Lets a command that has an orderly end of its own, such as a worker, answer the first signal and the second.
    /// It is then not cancelled, and how it ends is its own affair. The third signal ends the process at once.
    /// - Parameter body: Gets the number of the signal, from 1.
    package func handle(_ body: @escaping @Sendable (_ signals: Int) -> Void) {
        let missed = state.withLock { state in
            state.handler = body
            return state.signals
        }
        if missed > 0 { body(missed) }
    }

    /// Runs a read that blocks, and that no cancellation ends. The first signal meanwhile ends the process, so the
    /// command must have nothing to clean up.
    package static func reading<Value>(_ body: () throws -> Value) throws -> Value {
        current?.state.withLock { $0.isReading = true }
        defer { current?.state.withLock { $0.isReading = false } }
        if current?.isInterrupted == true { throw CancellationError() }
        return try body()
    }

    /// Ends the process by SIGINT if somebody has pressed control-C, because a shell ends its loop only then. A
    /// program that has sent the signal itself expects the exit status.
    package static func endByControlC() {
        if Signal.interrupt.wasTyped { Signal.interrupt.endThisProcess() }
    }

    /// From here on these signals mean nothing.
    package func ignore(_ isIgnored: @escaping @Sendable (Signal) -> Bool) {
        state.withLock { $0.isIgnored = isIgnored }
    }

    /// Whether a signal came that the command did not answer by itself.
    package var isInterrupted: Bool { state.withLock { $0.signals > 0 && $0.handler == nil } }

    package func watch(_ work: Task<Void, any Error>) {
        let happened = state.withLock { state in
            state.work = work
            return state.signals > 0 && state.handler == nil
        }
        if happened { work.cancel() }
    }

    /// Answers a signal; true when the process must end at once.
    package func signalled(_ signal: Signal = .interrupt) -> Bool {
        if state.withLock({ $0.isIgnored })(signal) { return false }
        let now = runtime.now
        let (signals, handler, work) = state.withLock {
            state -> (Int, (@Sendable (Int) -> Void)?, Task<Void, any Error>?) in
            // timeout(1) signals its child and then its group: the same signal twice within a moment is not impatience.
            if let last = state.last, last.duration(to: now) < .seconds(1) { return (0, nil, nil) }
            state.signals += 1
            state.last = now
            return (state.signals, state.handler, state.work)
        }
        if signals > (handler == nil ? 1 : 2) || state.withLock({ $0.isReading }) { return true }
        if let handler { handler(signals) } else { work?.cancel() }
        return false
    }
}
