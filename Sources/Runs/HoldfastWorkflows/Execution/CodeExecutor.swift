import Glibc
import HoldfastRuntime
import Synchronization

/// Runs the tasks of one workflow's code one at a time, so that they interleave alike in every execution.
///
/// Work comes in turns. A turn begins with something from outside, such as the result of a step, and lasts until no
/// task of the code can run any more. Only then does the next turn begin.
final class CodeExecutor: TaskExecutor {
    struct Turn: Sendable {
        var number: Int = 0
        /// Whether something other than the run has begun it, such as a timer or a busy actor. A replay may have such
        /// a turn at another place.
        var isForeign: Bool = false
    }

    private struct Start {
        let isForeign: Bool
        let action: @Sendable () -> Void
    }

    private struct State {
        var starts: ArraySlice<Start> = []
        var jobs: ArraySlice<UnownedJob> = []
        var turn = Turn()
        var isScheduled: Bool = false
        /// The thread that executes a turn now.
        var thread: pthread_t?
        var isInJob: Bool = false
        var hasBranched: Bool = false
        var rest: (@Sendable () -> Void)?
    }

    private let state = Mutex(State())
    private let runtime: any Runtime

    init(_ runtime: any Runtime) { self.runtime = runtime }

    /// Whether the code may have more than one task.
    var hasBranched: Bool { state.withLock { $0.hasBranched } }

    /// The turn that the caller runs in. Nil for a caller on another executor.
    var currentTurn: Turn? { state.withLock { $0.thread == pthread_self() ? $0.turn : nil } }

    /// Sets what is called whenever no task can run any more. It may resume tasks, and is then called again.
    func onRest(_ rest: (@Sendable () -> Void)?) { state.withLock { $0.rest = rest } }

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        let isInTurn: Bool = state.withLock { state in
            guard state.thread == pthread_self() else { return false }
            state.jobs.append(job)
            state.hasBranched = state.hasBranched || state.isInJob
            return true
        }
        if !isInTurn { schedule(isForeign: true) { self.state.withLock { $0.jobs.append(job) } } }
    }

    /// Adds a turn that begins with `action`. It does not block.
    func schedule(isForeign: Bool = false, _ action: @escaping @Sendable () -> Void) {
        let wasScheduled: Bool = state.withLock { state in
            state.starts.append(Start(isForeign: isForeign, action: action))
            return exchange(&state.isScheduled, with: true)
        }
        if !wasScheduled { runtime.dispatch { self.executeTurns() } }
    }

    private func executeTurns() {
        while let start = beginTurn() {
            start.action()
            repeat {
                while let job = nextJob() { job.runSynchronously(on: asUnownedTaskExecutor()) }
                state.withLock { $0.rest }?()
            } while state.withLock({ !$0.jobs.isEmpty })
        }
    }

    private func beginTurn() -> Start? {
        state.withLock { state in
            guard let start = state.starts.popFirst() else {
                state.starts = []
                state.isScheduled = false
                state.thread = nil
                return nil
            }
            state.thread = pthread_self()
            state.turn = Turn(number: state.turn.number + 1, isForeign: start.isForeign)
            return start
        }
    }

    private func nextJob() -> UnownedJob? {
        state.withLock { state in
            let job: UnownedJob? = state.jobs.popFirst()
            state.isInJob = job != nil
            if job == nil { state.jobs = [] }
            return job
        }
    }
}
