/// The status of a run.
public enum RunStatus: String, Sendable, Hashable, CaseIterable, Codable {
    /// The run waits until another run of its thread has ended.
    case pending
    /// The run waits for a worker.
    case queued
    case running
    /// The run waits without a worker: for a person, a job, another run, or a time.
    case waiting
    case completed
    /// The run reached a limit.
    case stopped
    case failed
    case cancelled

    public var isOver: Bool {
        switch self {
        case .pending, .queued, .running, .waiting: false
        case .completed, .stopped, .failed, .cancelled: true
        }
    }
}

/// The end of a run.
public struct RunEnd: Sendable, Hashable {
    public var status: RunStatus
    /// One sentence that says why the run ended. `completed` for a completed run.
    public var reason: String
    /// The model's last text.
    public var text: String?
    /// What the run had accepted and did not use, in words: messages that no model has read, and approvals whose calls
    /// were not made. Resuming the run uses them, and the next run of its thread reads the messages.
    public var unused: [String] = []
    /// The steps that should have been undone, but were not: an undo failed, the step's outcome is unknown, or a
    /// completed child has made it. It also has those of ``overwriting``, which a person must check too.
    public var notUndone: [String] = []
    /// Only in runs that 0.8.0 or earlier has ended: the steps whose undo may have overwritten a later write.
    public var overwriting: [String] = []
    /// The work that the run still owed when it ended. `Effects.unfinished(of:)` says what is left of it now.
    public var unfinished: [UnfinishedWork] = []
    /// Whether the run has gone through its undos. The journal does not have this.
    package var hasUndone = false
    /// Set if a fork ends the run. The journal does not have this.
    var fork: Takeover.Fork?
    /// Whether the run has failed because its code does not fit its journal, or has raised an error that is none of
    /// its refusals. Nothing was undone, so it can be resumed.
    public var isChanged: Bool = false
    /// The id of the new run as which the workflow has continued. This one has then completed without a result.
    public var successor: String?
    /// Whether the run has failed for a refusal, which its parent then takes for one too.
    package var isDecided: Bool = false
    /// Whether the code has raised an error that must not undo. The journal does not have this.
    package var mustPark: Bool = false
    /// The error for which the run is parked, if it is none of its refusals. The journal does not have this.
    private var undecidedFailure: String?
    /// Where that error comes from. The journal does not have this.
    package var origin = FailureOrigin()
    /// The error's type and its base types, so that another run can find it among its own refusals.
    package var errorTypes: [String] = []
    /// Set if resuming the run would change nothing, as after its undos.
    package var undoExtent: UndoExtent?
    /// Set if the run has failed in a caller's process where a worker would have parked it.
    package var recovery: RunRecovery?
    /// Set if the code asks for a new run.
    package var next: Successor.Order?
    /// In words: the events that a client's code has received, and may have noticed, but has not read.
    package var unread: [String] = []
    /// Set if a client's code may have left events unused that its steps have received.
    package var receptions: Receptions?
    /// The exception with which a client's code has failed.
    package var raised: RaisedError?
    /// Set for a run with a parent that has not completed.
    package var effects: RunEffects?
    /// Set for a run with a parent that has failed, if its last call had a conflict.
    package var conflict: Conflict?

    public init(_ status: RunStatus, reason: String, text: String? = nil) {
        self.status = status
        self.reason = reason
        self.text = text
    }
}

/// What the undos of a run have left of it.
package enum UndoExtent: String, Sendable {
    /// No effect is left, so a new run can take its place.
    case whole
    /// An effect stays.
    case partial
}

/// How a worker leaves a run.
package enum RunExit: Sendable, Hashable {
    case over(RunStatus)
    /// The run waits without a worker.
    case waiting
    /// The worker stops or has lost the run.
    case interrupted
    /// The code does not fit the run for this reason. The run stays open for other code.
    case unfit(String)
}

extension RunEnd {
    package init(cancelledBecause reason: String, text: String? = nil) {
        self.init(.cancelled, reason: reason.isEmpty ? "cancelled" : "cancelled: \(reason)", text: text)
    }

    /// The end of code that has raised an error.
    /// - Parameter needsDecision: False for a framework's agent, whose run fails for any error.
    package init(failure: String, isDecided: Bool, needsDecision: Bool) {
        self.init(.failed, reason: failure)
        self.isDecided = isDecided
        guard needsDecision, !isDecided else { return }
        park(because: "That is none of the workflow's refusals")
        undecidedFailure = failure
    }

    /// Whether a plain resume may get the run further.
    package var mayResume: Bool { status != .completed && undoExtent == nil && recovery?.canResume != false }

    /// Whether the code that waits for this run takes its end for a decision, whatever its own refusals are.
    package var isDecisionForOthers: Bool { isDecided || status == .cancelled }

    /// Keeps a failure from undoing the run's steps.
    package mutating func park(because cause: String) {
        reason += "\n\(cause), so nothing was undone"
        isDecided = false
        isChanged = true
        mustPark = true
    }

    /// Lets the run fail for an error that would have parked it.
    package mutating func unpark() {
        guard let undecidedFailure else { return }
        (reason, isChanged, mustPark) = (undecidedFailure, false, false)
    }

    package init(changed reason: String) {
        self.init(.failed, reason: reason)
        isChanged = true
    }
}
