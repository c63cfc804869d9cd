public import HoldfastRedis
public import HoldfastRuntime
import HoldfastValues
public import Logging
import Synchronization

/// Locks over N independent Redis nodes (Redlock,
/// https://redis.io/docs/latest/develop/use/patterns/distributed-locks/), with fencing tokens that a majority issues.
///
/// One cluster object serves any number of tasks. It has one connection to each node.
public final class LockCluster: Sendable {
    public let configuration: LockClusterConfiguration
    public let runtime: any Runtime
    let nodes: [LockNode]
    /// One for all nodes, so that the replies of a round need no thread hop among them.
    let strand: any Strand
    let keys: LockKeys
    let quorum: Quorum
    let rounds: RoundContext
    /// When the leases of `withLock` need their first renewal. They are apart from the limits of rounds, so that each
    /// timer serves many leases.
    let firstRenewals: RoundDeadlines
    let releases: ReleaseChannels
    let turns: TurnChannel
    let rejoinPause: RejoinPause = RejoinPause()
    let localQueue = LocalLockQueue()
    let ticketLimiter = TicketLimiter()
    let meters: LockMeters
    let spans: LockSpans
    /// What follows the random part of every owner value.
    let ownerSuffix: String
    /// Set if the store is the lock node, and ``nodeAdmitter`` otherwise.
    let storeAdmitter: StoreAdmitter?
    let nodeAdmitter: NodeAdmitter?
    let choiceWatch: Mutex<OwnedTask?> = Mutex(nil)
    let sweeps: Mutex<SweepSchedule> = Mutex(SweepSchedule())
    let transport: any ByteTransport
    private let admitter: any Admitter
    private let admission: OwnedTask
    private let turnListener: OwnedTask
    private let nodeChanges: AsyncStream<Void>.Continuation
    private let observe: @Sendable (LockEvent) -> Void

    /// Connects to the nodes, and waits until a majority of them may vote.
    /// - Parameters:
    ///   - patience: How long to wait for that majority. The wait of a new store does not count; see
    ///     ``LockClusterConfiguration/init(store:)``.
    ///   - observe: Receives every acquisition, loss and release. Called on the task that caused it; must return
    ///     quickly.
    /// - Throws: ``LockError/invalid(_:)``, or ``LockError/unavailable(name:nodes:)`` with each node's reason.
    public static func connect(
        _ configuration: LockClusterConfiguration, patience: Duration = .seconds(5),
        transport: any ByteTransport = NIOTransport(), runtime: any Runtime = LiveRuntime(),
        logger: Logger = Logger(label: "holdfast.locks"), telemetry: LockTelemetry = .system,
        observe: @escaping @Sendable (LockEvent) -> Void = { _ in }
    ) async throws(LockError) -> LockCluster {
        try configuration.validate()
        if configuration.nodes.count == 1, !configuration.isStore {
            logger.notice("a lock cluster of one node tolerates no failure: for development only")
        }
        let cluster = LockCluster(configuration, transport, runtime, logger, telemetry, observe)
        do throws(LockError) {
            try await cluster.awaitStore(for: "any lock", ttl: .zero, wait: .upTo(patience), isDurable: false)
        } catch {
            await cluster.close()
            throw error
        }
        let deadline = runtime.now.advanced(by: patience)
        var reminder = runtime.now.advanced(by: .seconds(5))
        while cluster.votingNodes < cluster.quorum.majority {
            guard runtime.now < deadline, !Task.isCancelled else {
                let report = cluster.report(for: "any lock")
                await cluster.close()
                throw Task.isCancelled ? .cancelled(name: "the lock cluster") : report
            }
            if runtime.now >= reminder {
                let reasons = cluster.standings.filter { !$0.isVoting }.map { "\($0.server): \($0.reason)" }
                logger.warning("still waiting for a majority of lock nodes: \(reasons.joined(separator: "; "))")
                reminder = runtime.now.advanced(by: .seconds(60))
            }
            try? await runtime.sleep(for: .milliseconds(5))
        }
        if configuration.expectsContention { await cluster.waitForOtherNodes() }
        return cluster
    }

    /// Like `connect`, but a store that is its own lock node is not waited for. So work that takes no lock goes on
    /// while the store waits for old leases, and also if the store works with other lock nodes.
    package static func open(
        _ configuration: LockClusterConfiguration, transport: any ByteTransport = NIOTransport(),
        runtime: any Runtime = LiveRuntime(), observe: @escaping @Sendable (LockEvent) -> Void = { _ in }
    ) async throws(LockError) -> LockCluster {
        guard configuration.isStore else {
            return try await connect(configuration, transport: transport, runtime: runtime, observe: observe)
        }
        try configuration.validate()
        return LockCluster(configuration, transport, runtime, Logger(label: "holdfast.locks"), .system, observe)
    }

    /// Gives the remaining nodes a moment to connect, so that clients that start together ask the same nodes.
    private func waitForOtherNodes() async {
        func isConnecting(_ node: LockNode) -> Bool {
            if case .unknown = node.current { node.connectionError == nil } else { false }
        }
        let deadline = runtime.now.advanced(by: .milliseconds(250))
        while nodes.contains(where: isConnecting), runtime.now < deadline, !Task.isCancelled {
            try? await runtime.sleep(for: .milliseconds(2))
        }
    }

    private init(
        _ configuration: LockClusterConfiguration, _ transport: any ByteTransport, _ runtime: any Runtime,
        _ logger: Logger, _ telemetry: LockTelemetry, _ observe: @escaping @Sendable (LockEvent) -> Void
    ) {
        self.configuration = configuration
        self.runtime = runtime
        self.observe = observe
        self.transport = transport
        let keys = LockKeys(prefix: configuration.prefix)
        self.keys = keys
        ownerSuffix = configuration.label.isEmpty ? "" : " " + configuration.label
        quorum = Quorum(nodes: configuration.nodes.count)
        let meters = LockMeters(telemetry.metrics, nodes: configuration.nodes.map { "\($0.address)" })
        self.meters = meters
        spans = LockSpans(telemetry.tracer)
        let (changes, nodeChanges) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        self.nodeChanges = nodeChanges
        let strand = transport.makeStrand()
        self.strand = strand
        let view = CurrentView(nodes: configuration.nodes.count)
        let nodes = configuration.nodes.enumerated().map { index, node in
            LockNode(
                index: index, node, strand: strand, transport: transport, runtime: runtime, view: view,
                changes: nodeChanges)
        }
        self.nodes = nodes
        rounds = RoundContext(
            nodes, view: view, record: keys.node, shortestHedgeDelay: configuration.shortestHedgeDelay, strand: strand,
            runtime: runtime, meters: meters)
        firstRenewals = RoundDeadlines(strand: strand, runtime: runtime)
        let releases = ReleaseChannels(
            configuration.nodes, transport: SharedStrandTransport(base: transport, strand: strand), runtime: runtime)
        self.releases = releases
        let turns = TurnChannel(name: keys.turns(of: runtime.randomHex(bytes: 12)))
        self.turns = turns
        turnListener = runtime.own { await turns.run(releases, on: strand) }
        let admitter: any Admitter =
            configuration.isStore
            ? StoreAdmitter(nodes[0], configuration, keys: keys, runtime: runtime, wake: nodeChanges)
            : NodeAdmitter(nodes, keys: keys, runtime: runtime, logger: logger)
        storeAdmitter = admitter as? StoreAdmitter
        nodeAdmitter = admitter as? NodeAdmitter
        self.admitter = admitter
        admission = runtime.own { [dispatcher = rounds.dispatcher] in
            await admitter.run(changes) {
                dispatcher.repeatReleases()
                for node in nodes { meters.node(node.index, isVoting: node.votingRunID != nil) }
            }
        }
    }

    /// The executor of the connections' event loop, for tight loops of our own; see `Strand.executor`.
    public var executor: any TaskExecutor { strand.executor }

    /// What all nodes agree on; nil until a majority was seen.
    public var descriptor: ClusterDescriptor? { admitter.cluster }

    /// How many rounds of messages all attempts to acquire have taken so far, failed ones included. An attempt takes
    /// one round. It takes one more when a token has to be written back, and one more when the first nodes that were
    /// asked did not suffice.
    public var acquisitionRounds: Int { rounds.acquisitions.load(ordering: .relaxed) }

    /// How many nodes may vote now.
    public var votingNodes: Int { nodes.count { $0.votingRunID != nil } }

    /// Whether each node votes, and why not, in the order of the configuration.
    public var standings: [(server: String, isVoting: Bool, reason: String)] {
        nodes.map { node in
            switch node.current {
            case .voting: (node.client.server, true, "voting")
            case .waiting(let reason), .foreign(let reason), .retired(let reason): (node.client.server, false, reason)
            case .superseded: (node.client.server, false, AdmissionRule.supersededReason)
            case .unknown: (node.client.server, false, node.connectionError?.message ?? "being looked at")
            }
        }
    }

    /// Closes the connections. Leases that are still held expire at the nodes.
    public func close() async {
        await choiceWatch.withLock { $0.take() }?.end()
        await sweeps.withLock { $0.task.take() }?.end()
        nodeChanges.finish()
        await admission.end()
        await turnListener.end()
        await releases.close()
        rounds.dispatcher.repeatReleases()
        await rounds.dispatcher.finish()
        for node in nodes { await node.client.close(grace: .milliseconds(100)) }
    }

    var isClosed: Bool { releases.isClosed }

    func notify(_ event: LockEvent) { observe(event) }

    func report(for name: String) -> LockError {
        let outcomes = nodes.map { node -> NodeOutcome in
            if let error = node.connectionError { return .unreachable(error) }
            switch node.current {
            case .voting: return .granted(FencingToken(rawValue: 0))
            case .unknown: return .noAnswer
            case .waiting, .superseded, .foreign, .retired:
                let reason = standings[node.index].reason
                return .failed(RedisError(.unexpectedReply, .answered, reason, server: node.client.server))
            }
        }
        return .unavailable(name: name, nodes: outcomes)
    }
}
