import HoldfastRedis

/// A script call that goes to several nodes with the same bytes. If it needs a vote, each node's run id is appended.
///
/// It is encoded in advance, because it is copied into a call for each node, alone or with other requests. It is an
/// object, because the round, the dispatcher and the batches share it.
final class RoundRequest: Sendable {
    let phase: Int
    /// A hash of its first lock's name. Requests with the same hash must stay in their order.
    let lock: Int
    let script: RedisScript
    /// The keys of the locks.
    let keys: RedisArguments
    let arguments: RedisArguments
    /// Whether only a node that may vote can carry it out. The node's record is then the last key, and the run id under
    /// which the node was admitted is the last argument.
    let needsVote: Bool
    /// The owner value, if it is a step of one.
    let owner: String?

    init(
        phase: Int, lock: Int, script: RedisScript, keys: RedisArguments, arguments: RedisArguments, needsVote: Bool,
        owner: String? = nil
    ) {
        self.owner = owner
        self.phase = phase
        self.lock = lock
        self.script = script
        self.keys = keys
        self.arguments = arguments
        self.needsVote = needsVote
    }

    /// Whether it ends with the node's record and a run id. Without a vote, that is the run id of the connection.
    var namesRun: Bool { needsVote || script === LockScripts.releaseReserved || script === LockScripts.bury }

    /// Whether it frees what an owner has. Owner values are never used again, so it may arrive at any later time.
    var isRelease: Bool {
        [
            LockScripts.release, LockScripts.releaseShared, LockScripts.releaseReserved, LockScripts.withdraw,
            LockScripts.bury,
        ]
        .contains { $0 === script }
    }

    /// The request that leaves the tombstone of this one's owner.
    func burial(of owner: String) -> RoundRequest {
        RoundRequest(
            phase: phase, lock: lock, script: LockScripts.bury, keys: RedisArguments(),
            arguments: RedisArguments([RedisArgument(owner)]), needsVote: false)
    }

    /// Whether ``LockScripts/together`` can carry it out with others.
    var travelsTogether: Bool {
        script === LockScripts.grant && keys.count == 2 && arguments.count == 3
            || script === LockScripts.release && keys.count == 1 && arguments.count == 2
    }

    /// Appends the call to `bytes`, without the last argument, the run id, if it names one.
    /// - Parameter record: The encoded key of the node's record.
    func encode(record: RedisArguments, bySource: Bool, in bytes: inout [UInt8]) {
        let (more, missing) = namesRun ? (record.count, 1) : (0, 0)
        script.beginCall(
            keys: keys.count + more, arguments: arguments.count + missing, bySource: bySource, in: &bytes)
        bytes += keys.encoded
        if namesRun { bytes += record.encoded }
        bytes += arguments.encoded
    }
}

extension RoundRequest {
    /// Appends one call of ``LockScripts/together`` to `bytes`, without the last argument, the run id.
    ///
    /// - Precondition: All steps travel together, grants come before releases, and each step is of another lock.
    /// - Parameter record: The encoded key of a node's record.
    static func encode(
        together steps: some Sequence<RoundRequest>, record: RedisArguments, bySource: Bool, in bytes: inout [UInt8]
    ) {
        var (keys, arguments, grants) = (record.count, 2, 0)
        for step in steps {
            keys += step.keys.count
            arguments += step.arguments.count
            grants += step.needsVote ? 1 : 0
        }
        LockScripts.together.beginCall(keys: keys, arguments: arguments, bySource: bySource, in: &bytes)
        for step in steps { bytes += step.keys.encoded }
        bytes += record.encoded
        bytes += counts[grants]
        for step in steps { bytes += step.arguments.encoded }
    }

    /// The number of grants, as an argument.
    private static let counts = (0...LockScripts.mostTogether).map { RedisCommand.encodeArgument(RedisArgument($0)) }
}
