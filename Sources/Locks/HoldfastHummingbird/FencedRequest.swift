public import HoldfastLocks
public import HoldfastResources
import Synchronization

/// Information about the request that a handler behind ``FencingMiddleware`` is answering. Pass the token and the key
/// on to every system that the handler writes to.
public struct FencedRequest: Sendable {
    /// The request that the current task is answering.
    @TaskLocal public static var current: FencedRequest?

    public let resource: String
    public let token: FencingToken
    /// The idempotency key; nil for requests that change nothing, such as GET.
    public let key: IdempotencyKey?
    /// The number of this attempt, from one. If it is larger than one, an earlier attempt may have taken effect without
    /// a response.
    public let attempt: Int
    let lease: LeaseState

    /// Whether the handler still has exclusive use of the resource. After that is lost, another request may be using
    /// it.
    public var isAlone: Bool { !lease.isLost }
}

final class LeaseState: Sendable {
    private let lost = Atomic(false)

    var isLost: Bool { lost.load(ordering: .acquiring) }

    func lose() { lost.store(true, ordering: .releasing) }
}
