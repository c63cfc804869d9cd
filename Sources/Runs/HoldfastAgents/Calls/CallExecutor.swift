import HoldfastJobs
import HoldfastLocks
import HoldfastRuntime

/// The worker that executes a run.
struct RunHost: Sendable {
    let name: String
    let runtime: any Runtime
    /// Called at every step as it happens.
    let observe: @Sendable (AgentEvent) -> Void
    /// Whether the worker has been asked to stop.
    var isStopping: @Sendable () -> Bool
    /// The run's marks on the lock nodes; nil without a witness.
    var marks: MarkLog?
    var workWitness: WorkWitness?
    /// The lock nodes for the names of calls.
    var nodes: LockCluster?
    /// The worker must release them when it leaves the run.
    let locks: RunLocks
    /// The run's context, with its secrets.
    var context: RunContext = RunContext()
    var processes: ProcessWatch = .live
    var stream: StreamWriter.Settings = StreamWriter.Settings()
    /// The kind to record, if the journal has none yet.
    var newKind: RunKind?
    var stop: RunStop = RunStop()
    /// Logs the error of a call. Nil for a caller that executes the run itself.
    var report: (@Sendable (ToolCall, any Error) -> Void)?
    /// Whether the run is in a group of parked runs.
    var isParked: Bool = false
    /// Whether other runs wait for a worker. Nil for a caller that executes the run itself.
    var hasBacklog: (@Sendable () async -> Bool)?
}

/// Executes the calls of a run in a worker, and writes what happens to the journal. Nothing else starts an effect.
///
/// Every event is both applied and written, so the state depends on the journal alone. The ``CallTable`` and the
/// ``ExecutorStateMachine`` decide; agents and workflows only say which calls come next.
struct CallExecutor<State: RunProjection>: Sendable {
    /// Events are written together with later ones that come within this time.
    static var writeDelay: Duration { .milliseconds(2) }

    var host: RunHost
    var state: State
    var journal: RunJournal
    /// How long the run may be executed in all.
    let timeLimit: Duration?
    /// When the time limit would pass if the store took no time.
    private let end: Instant?
    /// When the pending events are written at the latest while calls are running.
    var writeTime: Instant = Instant(nanoseconds: .max)
    var machine: ExecutorStateMachine
    /// Is signalled when a task ends, the code has something to say, or the store announces a cancellation.
    let news = WakeUp()
    let timer: WakeTimer
    /// The runtime, if a test can make it skip time.
    let testClock: TestClock?
    /// The type of the error after which a call was last put off.
    var lastErrorType = ""
    var repeats: RepeatGuard = RepeatGuard()
    var witness: WitnessedRun?
    /// For each key of a ``ReadSet``, its part of ``Rechecker/steps``.
    var readingSteps: [String: [String: Rechecker.Step]] = [:]
    let replayRules: ReplayRules
    let mask: SecretMask
    let stream: StreamWriter
    /// The output of a workflow's code between its steps.
    let codeOutput: StreamPart

    /// - Parameter entries: The journal so far, which is applied to `state`.
    init(_ state: State, _ entries: [RunEntry], _ journal: RunJournal, on host: RunHost, timeLimit: Duration? = nil) {
        (self.state, self.journal, self.host) = (state, journal, host)
        mask = SecretMask(context: host.context)
        replayRules = ReplayRules(kind: entries.runKind)
        witness = host.marks.map { WitnessedRun($0, entries: entries, runtime: host.runtime) }
        for entry in entries {
            self.state.apply(entry)
            self.journal.effects.apply(entry.event, entry.effect)
        }
        stream = StreamWriter(journal, host.stream, mask, at: self.state.progress)
        codeOutput = stream.codePart()
        self.timeLimit = [timeLimit, self.state.request?.inherited?.timeLimit].compactMap(\.self).min()
        end = self.timeLimit.map { host.runtime.now.advanced(by: $0 - RunClock.active(entries)) }
        machine = ExecutorStateMachine(self.state.calls, isOnWorker: host.hasBacklog != nil, now: host.runtime.now)
        timer = WakeTimer(host.runtime)
        testClock = host.runtime as? TestClock
        host.stop.notify(news)
    }

    var run: String { journal.run }
    var store: RunStore { journal.store }
    var runtime: any Runtime { host.runtime }

    /// When the run's time limit passes. The time that it waited, also for the store, does not count.
    var deadline: Instant { end?.advanced(by: journal.waited) ?? Instant(nanoseconds: .max) }

    var timeLimitReason: String { "\(StopReason.timeLimit(timeLimit ?? .zero))" }

    /// Whether this worker must start nothing new, and hand the run on.
    var isLeaving: Bool { Task.isCancelled || host.isStopping() || machine.hasCodeLeft }

    /// - Parameters:
    ///   - opening: The messages before the first answer, if the run is new.
    ///   - mayJoinNextWrite: Whether the caller writes pending events soon, and stores nothing beside the journal.
    mutating func begin(opening: [Message]? = nil, mayJoinNextWrite: Bool = false) async throws(RunError) {
        // A person or a look-up may settle a call that was cut off, and then no attempt voids its output.
        for index in state.calls.openIndexes where state.calls[index].stage == .begun {
            stream.void(state.calls.place(index).streamPart)
        }
        // Output that rests on lost results must be void before new results take their place.
        await stream.flush()
        try await stopIfStartIsUndone()
        record(JournalEvent(.begun(worker: host.name, opening: opening), runKind: host.newKind))
        journal.isBeginning = true
        // The creation has proved the owner. A run that other runs may limit or cancel needs the store's news first.
        if mayJoinNextWrite, journal.token != nil, state.request?.parent == nil, state.request?.startedIn == nil {
            return
        }
        try await commit()
        // A person may have settled a call, or the last worker was lost before it closed the claims.
        try await closeClaims(of: state.calls.current.indices.filter { state.calls[$0].outcome != nil })
        try await returnReservations()
    }

    /// Applies an event, and writes it with the next commit.
    mutating func record(_ event: RunEvent, marks: [EntryMark] = []) { record(JournalEvent(event), marks: marks) }

    mutating func record(_ entry: JournalEvent, marks: [EntryMark] = []) {
        if !journal.hasPending { writeTime = runtime.now.advanced(by: Self.writeDelay) }
        state.apply(entry, at: runtime.wallTime)
        var marks = marks
        if case .ended(let place, .succeeded(let result), _) = entry.event {
            if let mark = Publications.mark(of: state.calls[place].wanted, result: result) { marks.append(mark) }
        }
        journal.add(entry, marks: marks)
        switch entry.event {
        case .planned, .joined: codeOutput.release()
        default: stream.advance(to: state.progress)
        }
        ConflictTelemetry.report(entry.event, of: run, state)
    }

    mutating func commit() async throws(RunError) {
        guard journal.hasPending || Task.isCancelled else { return }
        apply(try await journal.commit(summary: state.summary))
    }

    /// Readers must have the output before they learn that the run waits or ends.
    func flushOutput() async {
        codeOutput.release()
        await stream.flush()
    }

    /// Applies what people and other runs have written.
    mutating func apply(_ entries: [RunEntry]) {
        for entry in entries { state.apply(entry) }
    }

    /// Lets the run wait without a worker.
    /// - Parameter known: See ``RunJournal/suspend(_:until:after:summary:)``.
    /// - Returns: false if the run was woken meanwhile, and goes on.
    mutating func suspend(
        _ event: RunEvent, until due: WallTime?, after known: Int? = nil, parking: Parking? = nil
    ) async throws(RunError) -> Bool {
        await flushOutput()
        // The run's group may be waiting for its attempt, so the run must not sleep as a member.
        if parking == nil { try await unpark() }
        if case .written = try await journal.suspend(event, until: due, after: known, summary: state.summary) {
            if var parking {
                parking.tenant = RunNames.digest(JSONValue(texts: state.request?.effectContext ?? [:]).text)
                await journal.park(parking)
            }
            return true
        }
        apply(try await journal.news())
        return false
    }

    mutating func unpark() async throws(RunError) {
        if host.isParked { try await journal.unpark() }
        host.isParked = false
    }

    /// Lets an interrupted run wait until somebody resumes it.
    mutating func pause() async throws(RunError) -> Bool {
        try await commit()
        // Nothing would wake the run again for a cancellation that it already knows.
        if state.calls.cancellation != nil { return false }
        return try await suspend(.waiting(RunEvent.pauseReason, isOutage: false), until: nil)
    }
}
