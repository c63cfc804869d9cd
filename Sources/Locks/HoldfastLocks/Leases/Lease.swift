public import HoldfastRuntime
import Synchronization

/// The right to use a lock for a while: the token to show to resources, and the time until which it is valid.
public final class Lease: Sendable {
    /// The names that are locked: one, or several that were acquired together, in order.
    public var names: [LockName] { request.names }
    /// The name that is locked, or the first of several.
    public var name: LockName { request.names[0] }
    public var mode: LockMode { request.mode }
    /// Send it with every write to a fenced resource. With several names it is larger than every earlier token of each.
    public let token: FencingToken
    /// The value that identifies this lease at the nodes: 128 random bits in hexadecimal, drawn for this lease only,
    /// then a space and the client's label. Leases that tasks of one process pass on to each other, which only
    /// `LockCluster.withLock(_:ttl:wait:holdAtMost:reentrant:_:)` does, have the same value.
    public let owner: String
    /// The time to live that each renewal asks for.
    public var ttl: Duration { request.ttl }
    /// When the attempt began that acquired the lock. Every token that was issued before is smaller.
    public let began: Instant
    /// How many rounds of messages the acquisition took: one when the nodes' counters were equal, none when another
    /// task of this process passed the lock on.
    public let rounds: Int

    private struct State {
        var validity: Validity
        var lossReason: String?
        var isReleased = false
        var isPassedOn: Bool = false
        var ended: Instant?
        var renewals = 0
        /// The nodes that may hold it.
        var holders: NodeSet
    }

    let requests: OwnerRequests
    var request: LockRequest { requests.request }
    /// The number that the nodes store: the token, or a larger one if the tokens of later holders are reserved.
    let storedToken: FencingToken
    /// Nodes that are known to store it. Only set if the lock may be passed on.
    let storing: NodeSet
    let reentries = Reentries()
    /// Set for a reader.
    let readerCheck: ReaderCheck?
    private let state: Mutex<State>
    private let runtime: any Runtime
    /// The nodes where a reader's grant may have arrived late, or may still arrive; see ``Acquisition/doubtful(for:)``.
    /// They become fewer as answers come in.
    let doubtful: @Sendable () -> NodeSet
    /// When the client learned that the nodes had granted its ``StandingRequest``; nil for other leases.
    let handedOver: Instant?
    /// The time from which limits on holding the lock count. A standing request began while its client still waited.
    var heldSince: Instant { handedOver ?? began }

    init(
        _ requests: OwnerRequests, token: FencingToken, owner: String, began: Instant, rounds: Int, holders: NodeSet,
        storing: NodeSet, validity: Validity, runtime: any Runtime, handedOver: Instant? = nil,
        doubtful: @escaping @Sendable () -> NodeSet = { [] }, readerCheck: ReaderCheck? = nil
    ) {
        self.readerCheck = readerCheck
        self.requests = requests
        self.token = token
        storedToken = token
        self.storing = storing
        self.owner = owner
        self.began = began
        self.rounds = rounds
        self.runtime = runtime
        self.doubtful = doubtful
        self.handedOver = handedOver
        state = Mutex(State(validity: validity, holders: holders))
    }

    /// The lease of the next holder, to whom a task of this process passes the lock on.
    init(after last: Lease, _ reservation: TokenReservation) {
        requests = last.requests
        token = last.token.next
        storedToken = reservation.last
        storing = []
        owner = last.owner
        began = reservation.began
        rounds = 0
        runtime = last.runtime
        doubtful = { [] }
        readerCheck = nil
        handedOver = nil
        state = Mutex(last.state.withLock { State(validity: $0.validity, holders: $0.holders) })
    }

    /// No other holder's lease can begin before this time, if clocks run at the same speed within one percent.
    ///
    /// A lease that `withLock` had to wait for may begin with two seconds or less. It has its whole TTL a round trip
    /// later.
    public var validUntil: Instant { state.withLock { $0.validity.until } }

    /// Whether the lease is valid now. If the process is paused after it read `true`, the lease may have ended when it
    /// continues. Only the token protects a resource then.
    public var isValid: Bool {
        state.withLock { $0.lossReason == nil && $0.validity.remaining(at: runtime.now) > .zero }
    }

    /// When the lease was released or declared lost; nil before.
    public var ended: Instant? { state.withLock { $0.ended } }

    /// How often the lease was renewed.
    public var renewals: Int { state.withLock { $0.renewals } }

    /// The nodes that may hold the lease, and must be told when it ends.
    var holders: NodeSet { state.withLock { $0.holders } }

    /// All of `nodes` may hold the lease from now on, because a request for it is about to go to them.
    func spreads(to nodes: NodeSet) { state.withLock { $0.holders = nodes } }

    /// - Throws: ``LockError/lost(name:token:reason:)`` when the lease has ended.
    public func checkValid() throws(LockError) {
        if let reason = lossReason { throw lost(reason) }
    }

    /// Why the lease has ended; nil while it is valid.
    var lossReason: String? {
        state.withLock { state in
            if let reason = state.lossReason { return reason }
            return state.validity.remaining(at: runtime.now) > .zero ? nil : "it expired before it was renewed"
        }
    }

    func renewed(_ validity: Validity) {
        state.withLock { state in
            if validity.until > state.validity.until { state.validity = validity }
            state.renewals += 1
        }
    }

    /// Does nothing if the lease has expired, because its holder may have seen that.
    func extendProvisional(to validity: Validity) {
        state.withLock { state in
            guard state.validity.remaining(at: runtime.now) > .zero, validity.until > state.validity.until else {
                return
            }
            state.validity = validity
        }
    }

    /// - Returns: Whether this call ended it.
    @discardableResult
    func lose(_ reason: String) -> Bool {
        defer { reentries.leaseEnded() }
        return state.withLock { state in
            if state.lossReason != nil { return false }
            state.lossReason = reason
            state.ended = runtime.now
            return true
        }
    }

    /// - Returns: Whether it was held until now.
    func release() -> Bool {
        state.withLock { $0.isReleased = true }
        return lose("it was released")
    }

    var isReleased: Bool { state.withLock { $0.isReleased } }

    /// Another task of this process has the lock now.
    func markPassedOn() { state.withLock { $0.isPassedOn = true } }

    var isPassedOn: Bool { state.withLock { $0.isPassedOn } }

    func lost(_ reason: String) -> LockError { .lost(name: request.text, token: token, reason: reason) }
}
