import HoldfastRuntime
import Synchronization

/// Finds out which server is the primary, for as long as its task runs.
protocol PrimarySource: Sendable {
    /// The answer before anybody was asked, for each partition.
    var unknown: [Result<RedisAddress, RedisError>] { get }

    func run(reportingTo watch: PrimaryWatch) async
}

/// Knows the primaries that Sentinels or a cluster name, and tells its followers when one changes. All connections of a
/// client and of its partitions share one watch, which runs while it has followers.
final class PrimaryWatch: Sendable {
    /// The source's findings for each partition.
    struct Verdict {
        var primaries: [Result<RedisAddress, RedisError>]
        var promotions: [PromotionOrder]
        /// Whether a primary was ever named.
        var isNamed: Bool
    }

    private struct State {
        var verdict: Verdict
        var followers: IdentityMap<@Sendable () -> Void> = .init()
        var task: OwnedTask?
    }

    /// Signalled by a connection that was lost or turned away, so that the source can ask sooner.
    let doubts: WakeUp = WakeUp()
    /// Used only on a cluster.
    let splits: SplitGuard = SplitGuard()
    private let source: any PrimarySource
    private let state: Mutex<State>
    private let runtime: any Runtime

    /// Nil if the configuration names its server itself.
    init?(_ configuration: RedisConfiguration, transport: any ByteTransport, runtime: any Runtime) {
        let sentinels: (any PrimarySource)? = SentinelWatch(configuration, transport: transport, runtime: runtime)
        guard let source = sentinels ?? PartitionWatch(configuration, transport: transport, runtime: runtime) else {
            return nil
        }
        self.source = source
        self.runtime = runtime
        let unknown: [Result<RedisAddress, RedisError>] = source.unknown
        let verdict = Verdict(primaries: unknown, promotions: unknown.map { _ in PromotionOrder() }, isNamed: false)
        state = Mutex(State(verdict: verdict))
    }

    /// The primary for this configuration, or why none may be used now.
    func primary(for configuration: RedisConfiguration) -> Result<RedisAddress, RedisError> {
        state.withLock { $0.verdict.primaries[configuration.partition?.index ?? 0] }
    }

    func promotion(for configuration: RedisConfiguration) -> PromotionOrder {
        state.withLock { $0.verdict.promotions[configuration.partition?.index ?? 0] }
    }

    var hasNamedPrimary: Bool { state.withLock { $0.verdict.isNamed } }

    /// - Parameter onChange: Called on any thread after a primary has changed.
    func add(_ follower: ObjectIdentifier, onChange: @escaping @Sendable () -> Void) {
        state.withLock { state in
            state.followers[follower] = onChange
            if state.task == nil { state.task = runtime.own { await self.source.run(reportingTo: self) } }
        }
    }

    /// - Returns: The watch's task if this was the last follower. The caller ends it, or drops it.
    func remove(_ follower: ObjectIdentifier) -> OwnedTask? {
        state.withLock { state in
            state.followers[follower] = nil
            return state.followers.isEmpty ? state.task.take() : nil
        }
    }

    /// - Parameter verdict: Runs under the watch's lock, so that concurrent reports keep their order.
    func report(_ verdict: () -> Verdict) {
        let followers: [@Sendable () -> Void] = state.withLock { state in
            let before: [Result<RedisAddress, RedisError>] = state.verdict.primaries
            state.verdict = verdict()
            return state.verdict.primaries == before ? [] : state.followers.values
        }
        for follower in followers { follower() }
    }
}
