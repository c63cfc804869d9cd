import HoldfastRuntime
import Synchronization

/// Collects the ends of an executor's checks, attempts and look-ups, which run in tasks of their own.
final class CallTasks: Sendable {
    enum End: Sendable {
        case checked(Int, Result<WriteCheck.Verdict, RunError>)
        case attempted(AttemptEnd)
        case lookedUp(LookUpEnd)

        var index: Int {
            switch self {
            case .checked(let index, _): index
            case .attempted(let end): end.attempt.context.index
            case .lookedUp(let end): end.index
            }
        }

        /// False if a task that is cut off may end like this.
        var isConclusive: Bool {
            switch self {
            case .checked(_, .success(.stale)), .checked(_, .success(.blocked)): false
            case .checked: true
            case .attempted(let end): if case .unknown = end.outcome { false } else { true }
            case .lookedUp(let end): if case .uncertain = end.answer { false } else { true }
            }
        }
    }

    private let news: WakeUp
    private let ends = Mutex<(unread: ArraySlice<End>, latest: End?)>(([], nil))

    init(signalling news: WakeUp) { self.news = news }

    /// What ``next(until:_:)`` has just returned.
    var latest: End {
        guard let end = ends.withLock({ $0.latest.take() }) else { preconditionFailure("a task has ended") }
        return end
    }

    func finish(_ end: End) {
        ends.withLock { $0.unread.append(end) }
        news.signal()
    }

    /// Waits for the end of a task, also if the caller is cancelled.
    /// - Returns: nil after other news, or at the time limit.
    func next(until time: Instant?, _ timer: WakeTimer) async -> End? {
        if let end = take() { return end }
        if Task.isCancelled {
            try? await timer.runtime.shielded { [news] in await timer.wait(for: news, until: time) }
        } else {
            await timer.wait(for: news, until: time)
        }
        return take()
    }

    private func take() -> End? {
        ends.withLock { ends in
            ends.latest = ends.unread.popFirst()
            if ends.unread.isEmpty { ends.unread = [] }
            return ends.latest
        }
    }
}
