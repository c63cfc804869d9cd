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

    mutating func action(at now: Instant) -> Action {
        let since: Instant = heldSince.take() ?? now
        let message: String
        switch splits.verdict(slot, on: server, at: now) {
        case .whole: return .send
        case .unknown where since.duration(to: now) < patience:
            heldSince = since
            return .hold
        case .unknown: message = "the other shards did not say in time whether they have keys of the slot \(slot)"
        case .split(let holder):
            message =
                "the partition is moving, and \(holder) has some keys of its slot \(slot). If the move has stopped, "
                + "'holdfast cluster doctor' says how to finish it"
        }
        return .refuse(RedisError(.unreachable, .notSent, message, server: server.description))
    }
}
