import Synchronization

/// Lets the first of many callers do something.
final class OnceFlag: Sendable {
    private let isTaken: Atomic<Bool> = Atomic(false)

    func isFirst() -> Bool { !isTaken.exchange(true, ordering: .relaxed) }
}
