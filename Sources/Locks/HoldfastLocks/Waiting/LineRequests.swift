import HoldfastRedis
import HoldfastRuntime

/// Builds the requests that one waiter sends about its ticket.
struct LineRequests: Sendable {
    private let ticket: LockTicket
    private let lock: Int
    private let lines: RedisArguments
    private let counter: RedisArgument
    /// Empty if the rank is not kept.
    private let rankKey: String

    init(_ request: LockRequest, _ ticket: LockTicket, keys: LockKeys) {
        self.ticket = ticket
        lock = request.names[0].hashValue
        lines = RedisArguments(request.semaphore.map { [keys.slots(of: $0)] } ?? request.names.map(keys.owner))
        counter = keys.counter(request.names[0])
        rankKey = request.waiter.map(keys.rank) ?? ""
    }

    /// - Parameter recalls: Whether a rank that the nodes have kept counts.
    func draw(recalls: Bool) -> RoundRequest {
        call(LockScripts.draw, [RedisArgument(recalls ? rankKey : "")], needsVote: true)
    }

    func queue(rank: Int64, lifetime: Duration, standing: StandingRequest?) -> RoundRequest {
        var arguments = LockScripts.Queue.arguments {
            switch $0 {
            case .ticket: RedisArgument(ticket.text)
            case .rank: RedisArgument(rank)
            case .lifetime: RedisArgument(lifetime.milliseconds)
            case .rankKey: RedisArgument(rankKey)
            case .rankLifetime: RedisArgument(LockTicket.rankLifetime.milliseconds)
            }
        }
        if let standing {
            arguments += LockScripts.Standing.arguments {
                switch $0 {
                case .owner: RedisArgument(standing.owner)
                case .counter: counter
                case .ttl: RedisArgument(standing.ttl.milliseconds)
                }
            }
        }
        return call(LockScripts.queue, arguments, needsVote: true)
    }

    func leave(wakesNext: Bool) -> RoundRequest {
        let arguments = LockScripts.Leave.arguments {
            switch $0 {
            case .ticket: RedisArgument(ticket.text)
            case .wakesNext: wakesNext ? "1" : "0"
            }
        }
        return call(LockScripts.leave, arguments, needsVote: false)
    }

    private func call(_ script: RedisScript, _ arguments: [RedisArgument], needsVote: Bool) -> RoundRequest {
        RoundRequest(
            phase: 0, lock: lock, script: script, keys: lines, arguments: RedisArguments(arguments),
            needsVote: needsVote)
    }
}
