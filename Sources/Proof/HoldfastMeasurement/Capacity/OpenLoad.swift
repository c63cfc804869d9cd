package import HoldfastRuntime

/// Work that a search for the capacity offers at fixed rates.
package protocol OpenLoad: Sendable {
    var traits: LoadTraits { get }

    /// Begins an operation. No other call in progress has the same caller.
    /// - Returns: Its outcome; nil if a ``QueuedLoad`` has put it into a queue.
    func begin(_ number: Int, as caller: Int) async throws -> OperationOutcome?
}

/// Work that waits in a store until a worker takes it.
package protocol QueuedLoad: OpenLoad {
    /// The id of an operation in the store. All ids of a search begin alike.
    var idPrefix: String { get }
    /// The store of the user's own workers; nil for built-in work.
    var shared: SharedStore? { get }

    /// - Parameter accepted: When the store's answer to `begin` arrived. Times in the store count from then, so the
    ///   store's clock need not agree with ours.
    /// - Returns: Nil if the operation has not ended.
    func outcome(of number: Int, accepted: Instant) async throws -> OperationOutcome?

    /// Removes an operation that has ended or not begun. Work in progress is never interrupted.
    /// - Returns: Whether it is gone.
    func remove(_ number: Int) async throws -> Bool
}

package enum OperationOutcome: Sendable {
    /// The work took place between these times. For a lock, that is the time for which it was held.
    /// After a retry, they are those of the last attempt.
    case done(began: Instant, ended: Instant, wasRetried: Bool = false)
    case failed(reason: String)
    /// It never began, because all callers were busy. That shows an overload, and no error of the work.
    case omitted
}

/// What a search must know about its load.
package struct LoadTraits: Sendable {
    package enum Kind: String, Sendable, Encodable {
        case locks, jobs, runs
    }

    package let kind: Kind
    package let description: String
    /// How many calls of `begin` may be in progress at once.
    package var callers: Int = 1024
    /// The least number of round trips that an operation makes one after the other. Each has a write.
    package var roundTrips: Int = 2
    /// Whether all callers want the same lock.
    package var isContended: Bool = false
    /// The number of different calls in the user's file, which are used in turn.
    package var calls: Int?

    package init(_ kind: Kind, _ description: String) {
        self.kind = kind
        self.description = description
    }

    var latency: String {
        kind == .locks
            ? "The time from when a lock is due to be requested until it is held."
            : "The time from when a \(kind.rawValue.dropLast()) is due to be started until its result is in the store."
    }

    var waiting: String { kind == .locks ? "waiting" : "in the queue" }
    var working: String { kind == .locks ? "held" : "at work" }
}
