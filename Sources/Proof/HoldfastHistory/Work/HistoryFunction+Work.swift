/// What a run and the probes in an application's workers record of its work, all as witnesses.
extension HistoryFunction {
    /// A worker with a probe has started: `[its library, its lease in milliseconds, null or the reason why no other
    /// worker gets its jobs while it is paused]`.
    package static let serving: String = "serving"
    /// A worker begins a job or a step: `[id, function, "job" or "step", arguments or run, null or the reason why it
    /// will not be repeated]`.
    package static let working: String = "working"
    /// The places between effects that an execution has come to: `[id, [place, …], pid]`.
    package static let passed: String = "passed"
    /// The function of a job or a step has ended: `[id]`.
    package static let worked: String = "worked"
    /// A process has taken an order, and stops itself: `[order, id, place, description of the place, pid]`.
    package static let reached: String = "reached"
    /// A fault has hit the process that took an order: `[order, number of the fault]`.
    package static let aimed: String = "aimed"
    /// The record of an interrupted job says that it must not run twice: `[id]`.
    package static let atMostOnce: String = "at-most-once"
    /// The load or a worker has failed by itself: `[name, its end in words, [its last lines]]`.
    package static let crashed: String = "crashed"
    /// The workers were stopped although jobs were due: `[their number]`.
    package static let backlog: String = "backlog"
}
