import Synchronization

/// The function of a write.
final class Writer: Sendable {
    let name: String
    let isolation: Isolation?
    let function: Database.Function
    /// Whether the function has taken locks in its last call. That saves work, and decides nothing.
    let tookLocks = Atomic(false)

    init(name: String, isolation: Isolation?, function: @escaping Database.Function) {
        self.name = name
        self.isolation = isolation
        self.function = function
    }
}
