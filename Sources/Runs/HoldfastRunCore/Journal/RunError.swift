import HoldfastRuntime
public import HoldfastValues

/// The errors of durable runs. New cases may be added; switch with a default.
public enum RunError: Error, Sendable, Hashable {
    /// An id, a name or an argument is not valid.
    case invalid(String)
    /// The run or the question does not exist, or no longer.
    case notFound(String)
    /// The id belongs to a run with another request.
    case otherRequest(run: String)
    /// The thread has an active run, and the policy is to reject the new one.
    case threadBusy(thread: String, run: String)
    /// The state of the run or the question does not allow this. The text says which state it has.
    case wrongState(String)
    /// A workflow has other steps than when the run began. `wanted` is nil if the recorded step no longer exists.
    case changed(run: String, step: Int, recorded: String, wanted: String?)
    /// Another worker has taken the run. Nothing was recorded.
    case lostOwnership(run: String)
    /// The store has lost its last writes, and with them entries of the journal.
    case forgotten(run: String)
    /// The data of the run cannot be read. The text says why.
    case damaged(String)
    /// The store failed. The error says whether the command may have taken effect.
    case store(RedisError)

    package var redis: RedisError? { if case .store(let error) = self { error } else { nil } }
}

extension RunError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .invalid(let sentence), .notFound(let sentence), .wrongState(let sentence): sentence
        case .otherRequest(let run):
            "the run \(run) exists with another request: use another id, or repeat the request of that run"
        case .threadBusy(let thread, let run):
            "the thread \(thread) has the active run \(run): wait for its end, or queue, interrupt or replace"
        case .changed(let run, let step, let recorded, let wanted):
            "the workflow has changed since the run \(run) began: its step \(step) was \(recorded), and "
                + (wanted.map { "is \($0) now" } ?? "no longer exists")
                + ". If the code is the same, it uses a clock, a random value or a model's answer outside of a step: "
                + "put that into a step. Otherwise restore the step, or serve the new workflow under another name. "
                + "Then resume the run with 'holdfast agent resume --detach \(run.shellWord)'"
        case .lostOwnership(let run): "another worker has the run \(run) now"
        case .forgotten(let run): "the store has lost the last entries of the run \(run)"
        case .damaged(let reason): "the run's data cannot be read: \(reason)"
        case .store(let error): "\(error)"
        }
    }
}
