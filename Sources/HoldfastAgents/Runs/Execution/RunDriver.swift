import HoldfastRedis
import HoldfastRuntime

/// Executes a run in a worker until the run is over or waits.
///
/// The state depends on the journal alone: every event is both applied and written. The answer of the model is written
/// before any of its calls begins. Every attempt of a call is written before it can take effect.
struct RunDriver: Sendable {
    enum Result: Sendable, Hashable {
        case over(RunStatus)
        case waiting
        /// The task was cancelled, because the worker stops or has lost the run.
        case interrupted
    }

    let agent: Agent
    let store: RunStore
    let worker: String
    /// Called at every step as it happens.
    let observe: @Sendable (AgentEvent) -> Void
    /// How long the run waits, in total, for a model that does not answer.
    let outage: Duration
    /// The time limit of the run. The time that the run waited does not count.
    let deadline: Instant
    var state: RunState
    var journal: RunJournal
    var looks: ResultLooks = ResultLooks()

    var runtime: any Runtime { agent.runtime }

    mutating func drive() async throws(RunError) -> Result {
        try await begin()
        while true {
            if Task.isCancelled {
                try await commit()
                if state.cancellation == nil { return .interrupted }
            }
            if let reason = state.cancellation, !state.phase.isEnding {
                state.end(.cancelled, reason.isEmpty ? "cancelled" : "cancelled: \(reason)")
            }
            switch state.phase {
            case .new: preconditionFailure("a run that has begun has its first messages")
            case .asking: if try await ask() { return .waiting }
            case .calling:
                try await makeCalls()
                if state.phase == .calling, state.cancellation == nil, !Task.isCancelled, try await suspend() {
                    return .waiting
                }
            case .ending(let end):
                if let status = try await finish(end) { return .over(status) }
            case .over(let end): return .over(end.status)
            }
        }
    }

    /// Applies an event, and writes it with the next commit.
    mutating func record(_ event: RunEvent, mark: String = "") {
        state.apply(event)
        journal.add(event, mark: mark)
    }

    mutating func commit() async throws(RunError) {
        guard journal.hasPending || Task.isCancelled else { return }
        hear(try await journal.commit(summary: summary))
    }

    mutating func hear(_ entries: [RunEntry]) {
        for entry in entries { state.apply(entry.event) }
    }

    /// The numbers that lists show of the run.
    var summary: JSONValue {
        let usage = state.usage
        return [
            "turns": .integer(Int64(state.step)), "input": .integer(Int64(usage.input)),
            "output": .integer(Int64(usage.output)),
        ]
    }

    private mutating func begin() async throws(RunError) {
        var opening: [Message]?
        if state.phase == .new, let request = state.request {
            let instructions = agent.instructions.map { [Message.system($0)] } ?? []
            if let earlier = request.opening {
                opening = earlier + (request.input.isEmpty ? [] : [.user(request.input)])
            } else {
                opening = instructions + (try await RunMemory.recall(request.thread, store)) + [.user(request.input)]
            }
        }
        record(.begun(worker: worker, opening: opening))
        hear(try await journal.commit(.init(status: .running), summary: summary))
    }

    /// Lets the run wait for the results of its calls.
    /// - Returns: whether the run waits. False if new entries have arrived.
    private mutating func suspend() async throws(RunError) -> Bool {
        try await commit()
        guard state.phase == .calling, state.cancellation == nil, let wait = state.wait else { return false }
        return try await suspend(.waiting(wait.reason, isOutage: false), until: wait.due, after: looks.wakes)
    }

    /// The reason that the journal gives when an interrupted run waits.
    static let pauseReason = "somebody who resumes it"

    /// Lets an interrupted run wait until somebody resumes it.
    mutating func pause() async throws(RunError) -> Bool {
        try await commit()
        return try await suspend(.waiting(Self.pauseReason, isOutage: false), until: nil)
    }

    mutating func suspend(
        _ event: RunEvent, until due: WallTime?, after known: Int? = nil
    ) async throws(RunError) -> Bool {
        switch try await journal.suspend(event, until: due, after: known, summary: summary) {
        case .written: return true
        case .news:
            hear(try await journal.news())
            return false
        }
    }

    /// - Returns: nil if the run continues, because a message arrived before the end was written.
    private mutating func finish(_ end: RunEnd) async throws(RunError) -> RunStatus? {
        if end.status == .completed, !state.inbox.isEmpty {
            state.goOn()
            return nil
        }
        try await abandonWaits(because: state.cancellation ?? end.reason)
        let last = RunEvent.finished(end)
        var finished = state
        finished.apply(last)
        var change = RunJournal.Change(status: end.status)
        change.memory = try await RunMemory(agent: agent).remember(finished)
        // A person who sends a message to a run that completes either reaches it or gets an error.
        change.mostWakes = end.status == .completed ? journal.wakes : nil
        let open = state.openQuestions.map(\.description).joined(separator: " ")
        guard case .written = try await journal.finish(last, closing: open, change, summary: summary) else {
            hear(try await journal.news())
            return nil
        }
        state = finished
        return end.status
    }
}

extension RunState.Phase {
    /// Whether the run has ended or is about to.
    fileprivate var isEnding: Bool {
        switch self {
        case .ending, .over: true
        case .new, .asking, .calling: false
        }
    }
}
