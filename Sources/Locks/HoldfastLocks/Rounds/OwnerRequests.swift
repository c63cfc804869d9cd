import HoldfastRedis
import HoldfastRuntime

/// Builds the requests that one owner of a lock sends to the nodes, from the grant to the release.
///
/// It is an object, because the attempt, its round and its lease share it.
final class OwnerRequests: Sendable {
    let request: LockRequest
    private let owner: String
    private let lock: Int
    private let keys: LockKeys
    private let ownerKeys: RedisArguments
    private let allKeys: RedisArguments

    init(_ request: LockRequest, owner: String, keys: LockKeys) {
        self.request = request
        self.owner = owner
        lock = request.names[0].hashValue
        self.keys = keys
        var encoded = RedisArguments()
        for name in request.names { keys.appendOwner(of: name, to: &encoded) }
        ownerKeys = encoded
        for name in request.names { keys.appendCounter(of: name, to: &encoded) }
        allKeys = encoded
    }

    private var isShared: Bool { request.mode == .shared }

    /// - Parameter ticket: Without one, the owner comes after all that wait.
    func grant(ticket: LockTicket? = nil) -> RoundRequest {
        var arguments = RedisArguments()
        for parameter in LockScripts.Grant.allCases {
            switch parameter {
            case .owner: arguments.append(owner)
            case .ttl: arguments.append(request.ttl.milliseconds)
            case .ticket: if let ticket { arguments.append(ticket.text) } else if !isShared { arguments.append("0") }
            }
        }
        appendSemaphore(to: &arguments)
        return call(isShared ? LockScripts.grantShared : LockScripts.grant, allKeys, arguments, needsVote: true)
    }

    func confirm(_ token: FencingToken) -> RoundRequest {
        var arguments = RedisArguments()
        for parameter in LockScripts.Confirm.allCases {
            switch parameter {
            case .owner: arguments.append(owner)
            case .token: arguments.append(token.rawValue)
            }
        }
        return call(
            isShared ? LockScripts.confirmShared : LockScripts.confirm, allKeys, arguments, phase: 1, needsVote: true)
    }

    /// - Parameter doubtful: The nodes where a reader's grant may have arrived late; see ``LockScripts/extendShared``.
    func extend(_ token: FencingToken, doubtful: NodeSet) -> RoundRequest {
        let arguments = renewal(of: token, doubtful: doubtful)
        return call(isShared ? LockScripts.extendShared : LockScripts.extend, allKeys, arguments, needsVote: true)
    }

    /// See ``LockScripts/verifyShared``.
    func verify(_ token: FencingToken, doubtful: NodeSet) -> RoundRequest {
        call(LockScripts.verifyShared, allKeys, renewal(of: token, doubtful: doubtful), needsVote: true)
    }

    /// See ``LockScripts/raise``.
    func raise(_ token: FencingToken, to level: FencingToken, doubtful: NodeSet) -> RoundRequest {
        repair(with: LockScripts.raise, token, level, doubtful)
    }

    /// See ``LockScripts/restore``.
    func restore(_ token: FencingToken, at level: FencingToken, doubtful: NodeSet) -> RoundRequest {
        repair(with: LockScripts.restore, token, level, doubtful)
    }

    private func repair(
        with script: RedisScript, _ token: FencingToken, _ level: FencingToken, _ doubtful: NodeSet
    ) -> RoundRequest {
        var arguments = renewal(of: token, doubtful: doubtful)
        arguments.append(level.rawValue)
        return call(isShared ? LockScripts.repairShared : script, allKeys, arguments, needsVote: true)
    }

    /// Renews one lock at the nodes that hold it, and restores it nowhere.
    func keep(_ token: FencingToken) -> RoundRequest {
        call(LockScripts.keep, allKeys, renewal(of: token), needsVote: true)
    }

    /// Like ``keep(_:)``, and reserves the next token for ``releaseReserved(longest:)``.
    func reserve(after token: FencingToken) -> RoundRequest {
        call(LockScripts.reserve, allKeys, renewal(of: token), needsVote: true)
    }

    /// - Parameter longest: The longest provisional lease that a node may grant without a sync.
    func releaseReserved(longest: Duration) -> RoundRequest {
        var arguments = RedisArguments()
        for parameter in LockScripts.ReleaseReserved.allCases {
            switch parameter {
            case .owner: arguments.append(owner)
            case .channel: keys.appendAnnouncement(of: request.names[0], to: &arguments)
            case .longest: arguments.append(longest.milliseconds)
            }
        }
        return call(LockScripts.releaseReserved, allKeys, arguments, needsVote: false)
    }

    var release: RoundRequest {
        var arguments = RedisArguments()
        arguments.append(owner)
        for channel in request.channels { keys.appendAnnouncement(of: channel, to: &arguments) }
        appendSemaphore(to: &arguments)
        return call(
            isShared ? LockScripts.releaseShared : LockScripts.release, ownerKeys, arguments, needsVote: false)
    }

    /// Takes back the standing request of this owner.
    func withdraw(_ ticket: LockTicket) -> RoundRequest {
        var arguments = RedisArguments()
        for parameter in LockScripts.Withdraw.allCases {
            switch parameter {
            case .owner: arguments.append(owner)
            case .channel: keys.appendAnnouncement(of: request.names[0], to: &arguments)
            case .ticket: arguments.append(ticket.text)
            }
        }
        return call(LockScripts.withdraw, ownerKeys, arguments, needsVote: false)
    }

    private func renewal(of token: FencingToken, doubtful: NodeSet = []) -> RedisArguments {
        var arguments = RedisArguments()
        for parameter in LockScripts.Extend.allCases {
            switch parameter {
            case .owner: arguments.append(owner)
            case .token: arguments.append(token.rawValue)
            case .ttl: arguments.append(request.ttl.milliseconds)
            }
        }
        if isShared {
            arguments.append(doubtful.isEmpty ? "" : " \(doubtful.map(String.init).joined(separator: " ")) ")
        }
        return arguments
    }

    private func appendSemaphore(to arguments: inout RedisArguments) {
        if let semaphore = request.semaphore { arguments.append(keys.slots(of: semaphore).bytes) }
    }

    private func call(
        _ script: RedisScript, _ keys: RedisArguments, _ arguments: RedisArguments, phase: Int = 0, needsVote: Bool
    ) -> RoundRequest {
        RoundRequest(
            phase: phase, lock: lock, script: script, keys: keys, arguments: arguments, needsVote: needsVote,
            owner: owner)
    }
}
