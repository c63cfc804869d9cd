import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// Keeps a store that is its own lock node admitted, with ``LockScripts/admitStore``. Every client does so, and two
/// clients at the same time do no harm.
///
/// A client that never takes a lock leaves the choice of the store's lock nodes to others.
final class StoreAdmitter: Admitter {
    private struct State {
        var descriptor: ClusterDescriptor?
        var isWanted: Bool = false
        /// The longest TTL that this client has asked for, and the longest that it has told the store.
        var longest: Duration
        var noted: Duration
        /// How long the store still waited for old leases at the last check.
        var recovery: Duration?
        var server: Server?
    }

    /// The settings of one incarnation.
    private struct Server {
        var runID: String
        var keepsEveryWrite: Bool
        var ownName: String
    }

    static let maximumTTL: Duration = .seconds(60)

    private let node: LockNode
    private let configuration: LockClusterConfiguration
    private let keys: LockKeys
    private let runtime: any Runtime
    private let wake: AsyncStream<Void>.Continuation
    private let state: Mutex<State>

    init(
        _ node: LockNode, _ configuration: LockClusterConfiguration, keys: LockKeys, runtime: any Runtime,
        wake: AsyncStream<Void>.Continuation
    ) {
        self.node = node
        self.configuration = configuration
        self.keys = keys
        self.runtime = runtime
        self.wake = wake
        state = Mutex(State(longest: configuration.usualTTL, noted: configuration.usualTTL))
    }

    var cluster: ClusterDescriptor? { state.withLock { $0.descriptor } }
    var isWanted: Bool { state.withLock { $0.isWanted } }
    /// Whether the store answers, and only waits for the end of leases that it may have forgotten.
    var isRecovering: Bool { node.connectionError == nil && state.withLock { $0.recovery != nil } }

    /// Says that this client needs locks. The store learns of a long lease before it grants it.
    func demand(ttl: Duration) async {
        let isNews: Bool = state.withLock { state in
            defer { state.isWanted = true }
            state.longest = max(state.longest, ttl)
            return ttl > state.noted || !state.isWanted
        }
        guard isNews else { return }
        await check()
        wake.yield()
    }

    func run(_ changes: AsyncStream<Void>, afterCheck: @Sendable () -> Void) async {
        var changes: AsyncStream<Void>.Iterator = changes.makeAsyncIterator()
        while !Task.isCancelled {
            await check()
            afterCheck()
            let timer: OwnedTask? = pause.map { pause in
                runtime.own { [runtime, wake] in if (try? await runtime.sleep(for: pause)) != nil { wake.yield() } }
            }
            let isOpen: Bool = await changes.next() != nil
            await timer?.end()
            if !isOpen { return }
        }
    }

    /// The time until the next check; nil if only a change of the connection calls for one.
    private var pause: Duration? {
        let known: State = state.withLock { $0 }
        guard known.isWanted, node.connectionError == nil else { return nil }
        // An emptied store must hear of long leases again before its usual wait is over.
        if case .voting = node.current {
            return known.longest > configuration.usualTTL ? configuration.usualTTL / 5 : nil
        }
        return min(known.recovery ?? .seconds(1), .seconds(1))
    }

    private func check() async {
        guard let runID = node.presentRunID else { return }
        let longest: Duration = state.withLock { $0.longest }
        var standing: LockNode.Standing
        do throws(RedisError) {
            let reply: [RedisReply] = try await ask(runID, longest)
            standing = state.withLock { state in
                state.noted = max(state.noted, longest)
                return Self.standing(after: reply, of: runID, &state)
            }
        } catch {
            if error.code == .cancelled { return }
            state.withLock { $0.recovery = nil }
            standing = .waiting("it cannot be admitted: \(error.message)")
        }
        node.settle(standing, runID: runID)
    }

    private func ask(_ runID: String, _ longest: Duration) async throws(RedisError) -> [RedisReply] {
        let server: Server = await server(runID)
        let store: RedisConfiguration = node.client.configuration
        let need: String = state.withLock { state in
            if configuration.isNewStore, state.descriptor == nil { return "new" }
            return state.isWanted ? "claim" : "watch"
        }
        let arguments = LockScripts.AdmitStore.arguments {
            switch $0 {
            case .run: RedisArgument(runID)
            case .need: RedisArgument(need)
            case .longestTTL: RedisArgument(longest.milliseconds)
            case .newCluster: RedisArgument(runtime.randomHex(bytes: 16))
            case .maximumTTL: RedisArgument(Self.maximumTTL.milliseconds)
            case .isDurable: server.keepsEveryWrite ? 1 : 0
            case .server: RedisArgument(server.ownName)
            case .neverFailsOver: store.neverFailsOver ? 1 : 0
            case .acceptsEviction: store.acceptsEviction ? 1 : 0
            }
        }
        // Not repeated on a later connection, because its server has another run id.
        return try await node.client.run(LockScripts.admitStore, keys: [keys.choice, keys.node], arguments: arguments)
            .array ?? []
    }

    private func server(_ runID: String) async -> Server {
        if let known = state.withLock({ $0.server }), known.runID == runID { return known }
        var server: Server = Server(runID: runID, keepsEveryWrite: false, ownName: await node.client.ownName())
        // Without one of these two, nothing proves that the data are the server's own.
        if !server.ownName.isEmpty || node.client.configuration.neverFailsOver, await node.client.syncsEveryWrite() {
            server.keepsEveryWrite = await node.client.evictionHazard() == nil
        }
        state.withLock { [server] in $0.server = server }
        return server
    }

    private static func standing(after reply: [RedisReply], of runID: String, _ state: inout State) -> LockNode.Standing
    {
        state.recovery = nil
        switch reply.first?.text.flatMap(StoreReply.init) {
        case .voting where reply.count == 3:
            state.descriptor = ClusterDescriptor(
                id: reply[1].text ?? "", nodes: 1, maximumTTL: .milliseconds(reply[2].integer ?? 0))
            return .voting(VoterView.Voter(runID: runID, identity: .original, cluster: ChoiceWord.store.rawValue))
        case .waiting:
            let left: Duration = .milliseconds(reply.last?.integer ?? 0)
            state.recovery = left
            return .waiting(
                "the store is new or may have lost locks, so it grants none for \(left.roundedUpSeconds) s more")
        case .unclaimed: return .waiting("no lock was asked for yet")
        case .other: return .foreign(LockChoice.nodes(id: "", servers: reply.last?.text ?? "").refusal)
        case .moving: return .foreign(LockChoice.moving.refusal)
        case .member: return .foreign("the store is one of several lock nodes: name them all in HOLDFAST_NODES")
        case .clock: return .waiting("the store's clock is not between 2020 and 2162: set it right")
        default: return .unknown
        }
    }
}
