import HoldfastRuntime
import Synchronization

/// Collects the ends of an executor's checks, attempts and look-ups, which run in tasks of their own.
final class CallTasks: Sendable {
    indirect enum End: Sendable {
        case checked(Result<WriteCheck.Verdict, RunError>)
        case attempted(AttemptEnd)
        case lookedUp(LookUpEnd)

        /// False if a task that is cut off may end like this.
        var isConclusive: Bool {
            switch self {
            case .checked(.success(.stale)), .checked(.success(.blocked)): false
            case .checked: true
            case .attempted(let end): if case .unknown = end.outcome { false } else { true }
            case .lookedUp(let end): if case .uncertain = end.answer { false } else { true }
            }
        }
    }

    private let news: WakeUp
    private let ends = Mutex<(unread: ArraySlice<(index: Int, end: End)>, latest: End?)>(([], nil))

    init(signalling news: WakeUp) { self.news = news }

    /// The end that ``next(until:_:)`` has just returned.
    var latest: End {
        guard let end = ends.withLock({ $0.latest.take() }) else { preconditionFailure("a task has ended") }
        return end
    }

    func finish(_ index: Int, _ end: End) {
        ends.withLock { $0.unread.append((index, end)) }
        news.signal()
    }

    /// Waits for the end of a task, also if the caller is cancelled.
    /// - Returns: nil after other news, or at the time limit.
    func next(until time: Instant?, _ timer: WakeTimer) async -> (index: Int, end: End)? {
        if let end = take() { return end }
        if Task.isCancelled {
            try? await timer.runtime.shielded { [news] in await timer.wait(for: news, until: time) }
        } else {
            await timer.wait(for: news, until: time)
        }
        return take()
    }

    private func take() -> (index: Int, end: End)? {
        ends.withLock { ends in
            let next = ends.unread.popFirst()
            ends.latest = next?.end
            if ends.unread.isEmpty { ends.unread = [] }
            return next
        }
    }
}
