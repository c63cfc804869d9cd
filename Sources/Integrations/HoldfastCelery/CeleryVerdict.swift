import HoldfastAgents
import HoldfastRuntime

/// The consequence of a task's state for the call that sent it.
enum CeleryVerdict: Sendable, Hashable {
    case succeeded(JSONValue)
    case failed(ToolError)
    /// Look again after this pause. The reason is that of an outage.
    case wait(Duration, because: String? = nil)

    /// The pause grows with the age of the task, so that a result is late by a fifth of the time that the task took.
    private static let (shortest, longest) = (Duration.seconds(1), Duration.seconds(600))

    init(_ progress: CeleryProgress, of task: CeleryTask, now: WallTime) {
        switch progress.state?.end {
        case .succeeded(let value)?: self = .succeeded(value)
        case .failed(let reason)?: self = .failed(.refused("\(task.name): \(reason)"))
        case .interrupted(let reason)?: self = .failed(.outcomeUnknown("\(task.name): \(reason)"))
        case nil:
            let age = now.duration(since: progress.sent)
            if age > task.options.patience {
                self = .failed(
                    .outcomeUnknown(
                        "the task \(task.id) (\(task.name)) has no result after \(age.seconds.rounded()) s; no worker "
                            + "may listen on the queue '\(task.queue)', or the workers keep results elsewhere"))
            } else {
                self = .wait(min(max(age / 5, Self.shortest), Self.longest))
            }
        }
    }

    /// - Parameter attempt: The number of the call's attempt, from 1.
    init(_ error: CeleryError, attempt: Int) {
        let pause = Duration.seconds(min(60, 1 << min(attempt - 1, 6)))
        switch error {
        // An outage ends. The task may have been sent, so the model must not send another.
        case .unavailable(let reason):
            self = attempt < 1000 ? .wait(pause, because: reason) : .failed(.outcomeUnknown(reason))
        // The workers may be about to start.
        case .noQueue:
            let reason = error.description
            self = attempt < 20 ? .wait(pause, because: reason) : .failed(.notMade(reason))
        // An earlier attempt may have sent it.
        case .refused where attempt > 1: self = .failed(.outcomeUnknown(error.description))
        case .refused, .reused, .invalid: self = .failed(.notMade(error.description))
        case .noResults: self = .failed(.outcomeUnknown(error.description))
        }
    }
}
