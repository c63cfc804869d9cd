import Synchronization

/// Tells the handlers of a worker that it has been asked to stop.
final class ShutdownFlag: Sendable {
    private let value: Atomic<Bool> = Atomic(false)

    var isSet: Bool { value.load(ordering: .acquiring) }

    func set() { value.store(true, ordering: .releasing) }
}
