import HoldfastRuntime

/// Decides whether a connection sends its next batch, by the verdicts of a ``SplitGuard``.
struct SplitGate {
    enum Action {
        case send
        case hold
        case refuse(RedisError)
    }

    let splits: SplitGuard
    private let slot: Int
    private let server: RedisAddress
    private let patience: Duration
    private var heldSince: Instant?

    /// Nil if the configuration has no partition.
    init?(_ splits: SplitGuard, _ configuration: RedisConfiguration) {
        guard let partition = configuration.partition else { return nil }
        (self.splits, slot) = (splits, partition.slot)
        (server, patience) = (configuration.address, configuration.commandTimeout)
    }

    /// - Parameter isTolerant: Whether all commands of the batch are ``RedisCommand/splitTolerant``.
    mutating func action(at now: Instant, isTolerant: Bool) -> Action {
        if !isTolerant { splits.keepAwake() }
        let since: Instant = heldSince.take() ?? now
        let message: String
        switch splits.verdict(slot, on: server, at: now) {
        case .whole: return .send
        case .resting where isTolerant: return .send
        case .unknown, .resting:
            guard since.duration(to: now) >= patience else {
                heldSince = since
                return .hold
            }
            message = "the other shards did not say in time whether they have keys of the slot \(slot)"
        case .split(let holder):
            message =
                "the partition is moving, and \(holder) has some keys of its slot \(slot). If the move has stopped, "
                + "'holdfast cluster doctor' says how to finish it"
        }
        return .refuse(RedisError(.unreachable, .notSent, message, server: server.description))
    }
}
