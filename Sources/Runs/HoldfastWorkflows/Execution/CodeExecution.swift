import HoldfastAgents
import HoldfastRuntime
import Synchronization

/// One execution of a workflow's code: from its beginning until the run is over, waits or is lost.
///
/// The code has its own task on a ``CodeExecutor``. Each reply of the sequencer begins a turn there, and at the end
/// of the turn the sequencer learns what the code has asked for.
final class CodeExecution: Sendable {
    struct State {
        var requests = OpenRequests()
        /// The serial number of the last reply that the code has got.
        var seen: Int = 0
        /// Whether the sequencer lacks something of the current turn.
        var hasNews: Bool = false
        /// Whether the code has asked for a step, or has ended.
        var hasBegun: Bool = false
        /// Until then, the steps that the journal had when the execution began.
        var recordedPositions: ArraySlice<[CallTable.Call]> = []
        /// Once this is set, no step is made any more but those that clean up, and the others throw it.
        var halt: (any Error)?
        /// Whether the halt has been thrown at the code, which therefore unwinds.
        var hasSeenHalt = false
        var end: RunEnd?
        var cleanups: [(order: StepOrder, waiter: OneShot<StepResult?>)] = []
        var hasLeft: Bool = false
        var activeBranches: Set<Author> = []
        /// The branches with strict reads, and those of them that have ended.
        var strictBranches: Set<Author> = []
        var endedBranches: [Author] = []
        var counts: [Counted: Int] = [:]
        var failures = FailureTrail()
        var lockBlocks: [OpenLockBlock] = []
        /// How often the code has asked for a step after its halt, and whether it was stopped for that.
        var repeatedHalts: Int = 0
        var isAbandoned: Bool = false
    }

    /// What the code may do several times, and a replay tells apart by its number.
    enum Counted: Hashable {
        case stepWithoutArguments(String, Author)
        case lock(String, Author)
        case scope(Author)
        case call(String)
    }

    /// Code with several tasks may be busy outside of a step, which nothing shows. It has so long to ask for the next
    /// recorded step.
    private static let stallLimit = Duration.seconds(10)

    let workflow: String
    let channel: StepChannel
    let executor: CodeExecutor
    let wrapper: StepWrapper?
    let state = Mutex(State())
    /// Is signalled when the code ends, or asks for a step that cleans up.
    let unwinding = WakeUp()
    /// False for code that was abandoned.
    let hasReturned = OneShot<Bool>()

    private init(
        _ workflow: String, _ channel: StepChannel, _ executor: CodeExecutor,
        _ wrapper: StepWrapper?
    ) {
        self.workflow = workflow
        self.wrapper = wrapper
        self.channel = channel
        self.executor = executor
    }

    /// Executes the code, and passes its steps to the journal.
    static func run(
        _ workflow: String, on driver: inout StepDriver, around wrapper: StepWrapper?,
        _ code: @escaping @Sendable (CodeExecution) async -> RunEnd
    ) async -> RunEnd {
        let executor = CodeExecutor(driver.runtime)
        let receiver = Receiver()
        let channel = driver.openChannel(isIndependent: true, keepsCheckpoints: false, isInspected: true) { reply in
            executor.schedule { receiver.execution.withLock { $0 }?.receive(reply) }
        }
        let execution = CodeExecution(workflow, channel, executor, wrapper)
        execution.state.withLock { [positions = driver.positions] in $0.recordedPositions = positions }
        receiver.execution.withLock { $0 = execution }
        executor.onRest { execution.rest() }
        defer {
            receiver.execution.withLock { $0 = nil }
            executor.onRest(nil)
        }
        // This is no child task, because a worker that stops must not look like code that cancels its steps.
        let task: OwnedTask = driver.runtime.own(on: executor) {
            let end: RunEnd = await Branch.$current.withValue(Branch(author: .root, owner: Branch.currentTask)) {
                await CodeObserver.watching(execution) { await code(execution) }
            }
            execution.change { $0.end = end }
            execution.hasReturned.resolve(true)
            execution.unwinding.signal()
        }
        let hasEnded: Bool = await execution.advance(&driver)
        await execution.cleanUp(task, &driver)
        await execution.end(task)
        if let end = channel.end, end.isChanged || hasEnded { return end }
        // Code that has swallowed its halt has not come to a real end.
        return RunEnd(.failed, reason: "the worker has left the run")
    }

    var environment: WorkflowEnvironment { channel.environment }

    /// Skips the positions that other executions have completed. The code must not have asked for a step yet.
    /// - Returns: their steps, and the names of the steps at the next position if they have begun.
    func skipEnded() -> (ended: [[CallTable.Call]], begun: [String]) {
        let positions = state.withLock { $0.recordedPositions }
        let ended = positions.prefix { $0.allSatisfy { $0.outcome != nil } }
        channel.skip(positions: ended.count)
        return (Array(ended), positions.dropFirst(ended.count).first?.map(\.wanted.tool) ?? [])
    }

    func origin(of error: any Error) -> FailureOrigin { state.withLock { $0.failures }.origin(of: error) }

    /// - Returns: how often the code has done this, with this time.
    func count(_ counted: Counted) -> Int {
        state.withLock { state in
            state.counts[counted, default: 0] += 1
            return state.counts[counted, default: 0]
        }
    }

    func isPatched(_ name: String) async throws -> Bool {
        if let halt = state.withLock({ $0.halt }) { throw await repeating(halt, at: name) }
        if environment.isInStep { throw OverlappingSteps(step: name) }
        return channel.isPatched(name)
    }

    /// Leaves the run unharmed whatever the code does next, because a recorded value does not fit it any more.
    func stop(_ error: RunError) {
        channel.finish(RunEnd(changed: "\(error)"))
        halt(with: error, begun: [])
    }

    /// Changes what the sequencer learns at the end of the turn. A caller on another executor gets a turn for that.
    func change(_ body: @escaping @Sendable (inout State) -> Void) {
        guard executor.currentTurn != nil else { return executor.schedule(isForeign: true) { self.change(body) } }
        state.withLock { state in
            body(&state)
            state.hasNews = true
        }
    }

    /// Has the code's steps executed until the code has ended or must unwind.
    /// - Returns: whether it has ended.
    private func advance(_ driver: inout StepDriver) async -> Bool {
        var error: any Error = WorkflowPause()
        while true {
            let hasEnded: Bool = channel.hasEnded
            if Task.isCancelled || state.withLock({ $0.halt != nil }), !hasEnded { break }
            // Code that has not seen all results yet may still cancel a step, as it does with the losers of a race.
            if state.withLock({ $0.hasBegun }), channel.isIdle {
                do { try await driver.advance() } catch let halt {
                    if case .changed(let change) = halt { error = change }
                    break
                }
                if hasEnded { return true }
            }
            if !channel.hasEnded, state.withLock({ $0.halt == nil }) { await driver.wait() }
        }
        let begun: Set<Int64> = driver.unwind()
        executor.schedule { [error] in self.halt(with: error, begun: begun) }
        return false
    }

    func halt(with error: any Error, begun: Set<Int64>) {
        // Code that handles a halt takes a path that the next execution does not replay.
        environment.output.close()
        let endings: [OpenRequests.Ending] = state.withLock { state in
            state.halt = state.halt ?? error
            return state.requests.removeAll(with: error, begun: begun)
        }
        for (waiter, end) in endings { waiter.resolve(end) }
    }

    /// Makes the steps that the code asks for while it unwinds, until it has ended.
    private func cleanUp(_ code: OwnedTask, _ driver: inout StepDriver) async {
        while !Task.isCancelled {
            if state.withLock({ $0.repeatedHalts }) >= Self.haltsBeforeCancelling { code.cancel() }
            if let (order, waiter) = state.withLock({ $0.cleanups.isEmpty ? nil : $0.cleanups.removeFirst() }) {
                let result: StepResult? = await driver.cleanUp(order)
                executor.schedule { waiter.resolve(result) }
            } else if state.withLock({ $0.end != nil || $0.isAbandoned }) {
                break
            } else {
                await driver.wait(for: unwinding)
            }
        }
        let left: [(order: StepOrder, waiter: OneShot<StepResult?>)] = state.withLock { state in
            state.hasLeft = true
            return exchange(&state.cleanups, with: [])
        }
        for cleanup in left { cleanup.waiter.resolve(nil) }
    }

    private func receive(_ reply: CodeReply) {
        switch reply {
        case .results(let results, let turn):
            let endings: [OpenRequests.Ending] = state.withLock { state in
                state.seen = turn.serial
                state.hasNews = true
                return results.compactMap { id, given in
                    var result = given
                    result.entry = turn.entry
                    return state.requests.receive(result, of: id)
                }
            }
            for (waiter, end) in endings { waiter.resolve(end) }
        case .stalled(let inquiry, let length):
            guard state.withLock({ !$0.requests.isEmpty }) else { return }
            if !executor.hasBranched || length >= Self.stallLimit { channel.noteStuck(inquiry: inquiry) }
        // Swift code sets no timers, blocks no thread, and awaits each step until its own end.
        case .timer, .dropped, .unwind: break
        }
    }

    private func rest() {
        let refusals: [OpenRequests.Ending] = state.withLock { $0.requests.refuseAmbiguous() }
        for (waiter, end) in refusals { waiter.resolve(end) }
        guard refusals.isEmpty else { return }
        let news: (message: CodeMessage, end: RunEnd?)? = state.withLock { state in
            guard exchange(&state.hasNews, with: false), state.halt == nil else { return nil }
            var message: CodeMessage = state.requests.takeMessage()
            message.seen = state.seen
            state.hasBegun = true
            state.recordedPositions = []
            return (message, state.end)
        }
        guard let news else { return }
        channel.post(news.message)
        if let end = news.end { channel.finish(end) }
    }
}

/// The channel needs a receiver for its replies before the execution exists.
private final class Receiver: Sendable {
    let execution = Mutex<CodeExecution?>(nil)
}
