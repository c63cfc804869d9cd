import HoldfastRuntime

/// Holds back the replies of a batch until replicas have everything that the batch wrote or read, as a value.
///
/// Each batch ends with a write and `WAIT`. The write is needed because `WAIT` counts only the writes of its own
/// connection: without it, a script that answers "already done" would be confirmed although no replica has the first
/// attempt. `EXPIRE` of an existing key is a write that a server also accepts when its memory is full.
///
/// `WAIT` blocks the commands behind it, so only one batch is under way at a time. All commands that arrive meanwhile
/// share the next one.
struct CommitBarrier {
    struct Release {
        /// The replies of the batch, in order.
        let replies: [StoredReply]
        /// Why the replies must not be believed; nil if the replicas have confirmed them.
        let failure: RedisError?
    }

    private enum Phase {
        case idle
        case replies(missing: Int)
        case creation
        case write
        case wait(writeRefusal: String?)
    }

    static func write(_ configuration: RedisConfiguration) -> [UInt8] {
        RESPEncoder.encode("EXPIRE", [RedisArgument(configuration.key(key)), lifetime])
    }

    static let key: String = RedisConfiguration.barrierKey
    /// A year, in seconds. The key must still exist when the memory is full and it cannot be created.
    private static let lifetime: RedisArgument = "31536000"

    private let writes: [UInt8]
    private let replicas: Int
    /// How many replicas must confirm the batch that is under way.
    private var confirmations: Int = 0
    private let timeout: Duration
    private let server: String
    private let partition: RedisPartition?
    private var phase: Phase = .idle
    private var replies: [StoredReply] = []

    init(_ configuration: RedisConfiguration, replicas: Int) {
        self.replicas = replicas
        // For WAIT, zero means no limit.
        timeout = max(.milliseconds(1), configuration.replicaTimeout)
        server = configuration.address.description
        partition = configuration.partition
        writes =
            RESPEncoder.encode("SETNX", [RedisArgument(configuration.key(Self.key)), ""]) + Self.write(configuration)
    }

    /// Whether a batch is under way.
    var isWaiting: Bool { if case .idle = phase { false } else { true } }

    /// A batch with so many replies is about to be sent.
    /// - Parameter passedOver: The number of ``PromotionOrder/passedOver``.
    /// - Returns: The commands that must follow the batch.
    mutating func begin(replies count: Int, passedOver: Int) -> [UInt8] {
        precondition(!isWaiting, "one batch is under way at a time")
        phase = count > 0 ? .replies(missing: count) : .creation
        confirmations = PromotionOrder.confirmations(wanted: replicas, passedOver: passedOver)
        return writes + RESPEncoder.encode("WAIT", [RedisArgument(confirmations), RedisArgument(timeout.milliseconds)])
    }

    /// - Returns: The batch's replies, once the last reply of the barrier has come.
    mutating func receive(_ reply: ReplyCursor) -> Release? {
        switch phase {
        case .idle: preconditionFailure("a barrier gets replies only while it waits")
        case .replies(let missing):
            replies.append(StoredReply(reply))
            phase = missing > 1 ? .replies(missing: missing - 1) : .creation
        case .creation: phase = .write
        case .write:
            let isWritten: Bool = reply.kind == .integer && reply.value == 1
            let refusal: String = reply.kind == .error ? reply.text : "OOM the key \(Self.key) cannot be created"
            phase = .wait(writeRefusal: isWritten ? nil : refusal)
        case .wait(let writeRefusal):
            defer { (phase, replies) = (.idle, []) }
            return Release(replies: replies, failure: writeRefusal.map(refused) ?? failure(ofWait: reply))
        }
        return nil
    }

    private func failure(ofWait reply: ReplyCursor) -> RedisError? {
        guard reply.kind == .integer else { return refused(reply.text) }
        if reply.value >= confirmations { return nil }
        let need: String =
            confirmations == replicas
            ? "it takes \(replicas)" : "it takes \(confirmations) to include one that a failover would promote"
        let message: String =
            "too few replicas have confirmed within \(timeout.seconds) s: \(reply.value), and \(need). "
            + "Start them ('holdfast doctor' shows their state), or accept that a failover loses writes with "
            + "replicas=0 in the store's URL"
        return RedisError(.timedOut, .outcomeUnknown, message, server: server)
    }

    private func refused(_ text: String) -> RedisError {
        let code: RedisError.Code = partition?.isTurnedAway(text) == true ? .unreachable : .server
        return RedisError(
            code, .outcomeUnknown, "\(text) (so the replicas could not be asked to confirm)", server: server)
    }
}

extension RedisConfiguration {
    /// The key that the commit barrier writes. It also tells new clients that the server has replicas that are away.
    package static let barrierKey: String = "holdfast:barrier"
}
