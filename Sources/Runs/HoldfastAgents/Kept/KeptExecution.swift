import HoldfastRuntime
import Synchronization

/// An execution of a workflow's code that outlives the activation which has begun it. While its run waits, it is idle
/// in the memory of its process, and a later activation resumes it instead of replaying the journal.
///
/// An idle execution has no lease, so the store refuses whatever it writes.
final class KeptExecution: Sendable {
    /// The parts of an execution that all its activations share.
    struct Setting: Sendable {
        let request: RunRequest
        let performer: RunPerformer
        let admission: RunAdmission
        let locks: RunLocks
        let stop: RunStop
    }

    /// The state of the execution when its run began to wait.
    struct Idle: Sendable {
        /// See ``RunRecord/owned``.
        let owned: Int
        /// The size of the journal, which stands for the memory that the execution needs.
        let bytes: Int
        let stream: StreamWriter
    }

    struct Resumption: Sendable {
        let owner: LeaseHolder
        let record: RunRecord
    }

    private struct Activation: Sendable {
        let owner: LeaseHolder
        /// For the job of this activation.
        let exit: OneShot<Result<RunExit, RunError>> = OneShot()
        /// For the job of the next one. Nil if the execution has ended instead.
        let idle: OneShot<Idle?> = OneShot()
        /// For the execution. Nil makes it leave the run.
        let next: OneShot<Resumption?> = OneShot()
    }

    private struct State {
        var activation: Activation
        var idle: Idle?
        var isReleased: Bool = false
        var task: OwnedTask?
    }

    /// On a worker, code that is released has so long to unwind before it is cancelled. A caller waits for its code.
    private static let unwinding: Duration = .seconds(2)

    let run: String
    let setting: Setting
    let lane: Lane
    private let runtime: any Runtime
    private let state: Mutex<State>
    private let ended: WakeUp = WakeUp()

    init(of run: String, _ setting: Setting, _ owner: LeaseHolder, lane: Lane, runtime: any Runtime) {
        (self.run, self.setting, self.lane, self.runtime) = (run, setting, lane, runtime)
        state = Mutex(State(activation: Activation(owner: owner)))
    }

    /// Nil unless the execution is idle.
    var idleSize: (bytes: Int, entries: Int)? { state.withLock { $0.idle.map { ($0.bytes, $0.owned) } } }

    var leaseEnd: Instant {
        state.withLock { $0.idle == nil ? $0.activation.owner : nil }?.activation.leaseEnd() ?? Instant(nanoseconds: 0)
    }

    /// Executes `body` in a task of its own, and returns when the run is over or waits.
    func start(
        on executor: (any TaskExecutor)?, _ body: @escaping @Sendable () async throws(RunError) -> RunExit
    ) async throws(RunError) -> RunExit {
        let first: Activation = state.withLock { state in
            state.task = runtime.own(on: executor) { [self] in
                let result: Result<RunExit, RunError>
                do throws(RunError) { result = .success(try await body()) } catch { result = .failure(error) }
                let last: Activation = self.state.withLock { $0.activation }
                last.idle.resolve(nil)
                last.exit.resolve(result)
                ended.signal()
            }
            return state.activation
        }
        return try await exit(of: first)
    }

    /// Waits until the run is over or waits. Cancelling the caller cancels the execution.
    private func exit(of activation: Activation) async throws(RunError) -> RunExit {
        try await activation.exit.value { state.withLock { $0.task }?.cancel() }.get()
    }

    /// Whether the run is as the execution has left it. Then the caller must resume it, and otherwise release it.
    func prepare(for owner: LeaseHolder, _ record: RunRecord, secrets: [String: String]) async -> Bool {
        let last: Activation = state.withLock { $0.activation }
        // This shows that the store has the execution's last write, so the execution is idle or about to be.
        guard record.keptBy == last.owner.activation.execution,
            let idle = await last.idle.value(onCancel: { last.idle.resolve(nil) })
        else { return false }
        // Every worker counts its entries, and writes one before it executes any code.
        return idle.owned == record.owned && secrets == setting.request.context.secrets
            && idle.stream.adopt(owner.activation)
    }

    /// Continues the execution for a new owner, and returns when the run is over or waits.
    func resume(as owner: LeaseHolder, _ record: RunRecord) async throws(RunError) -> RunExit {
        let next: Activation = Activation(owner: owner)
        let isResumed: Bool = state.withLock { state in
            guard state.activation.next.resolve(Resumption(owner: owner, record: record)) else { return false }
            (state.activation, state.idle) = (next, nil)
            return true
        }
        if isResumed { return try await exit(of: next) }
        // The last job was cancelled just when the run began to wait, and the execution with it.
        await release()
        return .interrupted
    }

    /// Ends the current activation, and waits for the next one. Only the execution calls this.
    /// - Returns: nil if it must leave the run.
    func awaitResumption(_ idle: Idle) async -> Resumption? {
        let current: Activation? = state.withLock { state in
            if state.isReleased || Task.isCancelled { return nil }
            state.idle = idle
            return state.activation
        }
        guard let current else { return nil }
        current.idle.resolve(idle)
        current.exit.resolve(.success(.waiting))
        return await current.next.value { current.next.resolve(nil) }
    }

    /// Makes an idle execution leave its run, and waits for that. One that is not idle leaves at its next wait, and its
    /// own job waits for it.
    func release() async {
        let idle: (activation: Activation, task: OwnedTask?)? = state.withLock { state in
            defer { state.isReleased = true }
            return state.idle == nil || state.isReleased ? nil : (state.activation, state.task)
        }
        guard let idle else { return }
        idle.activation.next.resolve(nil)
        await ended.wait(until: lane.name.isEmpty ? nil : runtime.now.advanced(by: Self.unwinding), runtime)
        await idle.task?.end()
    }
}
