package import HoldfastRedis
package import HoldfastRuntime

/// Moves locks to other lock nodes, or to the store, while the system runs. Old nodes may be among the new ones.
///
/// The old nodes are retired, their leases run out, and the new ones begin above every token so far. Nobody gets a lock
/// in between. An interrupted move can be repeated. Until it has recorded its ``Successor``, a move to other nodes can
/// take over.
package struct LockMove: Sendable {
    package enum Step: Sendable {
        case retired(Int, of: Int)
        /// It waits until these holds have ended.
        case waitsForLeases([HeldLock])
        /// It cannot see all leases, and waits for the longest that can be out.
        case waits(Duration)
    }

    private let store: StoreMove?
    private let source: [RedisConfiguration]?
    private let target: LockClusterConfiguration
    private let oldNodesAreGone: Bool
    private let transport: any ByteTransport
    private let runtime: any Runtime
    private let keys: LockKeys

    /// - Parameters:
    ///   - store: Nil for locks that are used without a store.
    ///   - old: The present lock nodes; nil for the addresses that the store has recorded.
    ///   - oldNodesAreGone: The operator's word that the old nodes which do not answer never come back.
    package init(
        of store: RedisClient?, from old: [RedisConfiguration]? = nil, to target: LockClusterConfiguration,
        oldNodesAreGone: Bool = false, transport: any ByteTransport, runtime: any Runtime = LiveRuntime()
    ) {
        self.store = store.map { StoreMove($0, prefix: target.prefix) }
        source = old
        self.target = target
        self.oldNodesAreGone = oldNodesAreGone
        self.transport = transport
        self.runtime = runtime
        keys = LockKeys(prefix: target.prefix)
    }

    /// - Returns: The number above which the new tokens are; nil if the locks were there already.
    /// - Throws: ``LockError``, or `RedisError` if a server fails.
    package func run(progress: (Step) -> Void = { _ in }) async throws -> Int64? {
        try target.validate()
        if let source { try LockClusterConfiguration(nodes: source).validate() }
        let recorded = try await store?.recordedCluster()
        let from: [RedisConfiguration] = source ?? recorded?.addresses.map(configuration) ?? []
        let to: [RedisConfiguration] = target.isStore ? [] : target.nodes
        let old = OldNodes(
            clients: NodeClients(LockClusterConfiguration(nodes: from).nodes, transport: transport, runtime: runtime),
            addresses: from.map(\.address), keys: keys, runtime: runtime)
        let new = NewNodes(
            clients: NodeClients(to.map(\.patient), transport: transport, runtime: runtime),
            addresses: to.map(\.address), keys: keys, runtime: runtime)
        let outcome: Result<Int64?, any Error>
        do { outcome = .success(try await move(old, new, recorded: recorded, progress)) } catch {
            outcome = .failure(error)
        }
        await old.clients.close()
        await new.clients.close()
        return try outcome.get()
    }

    /// The store records no password, and that of the listed nodes goes to no other server.
    private func configuration(of address: RedisAddress) -> RedisConfiguration {
        (target.nodes + (source ?? [])).first { $0.address == address } ?? RedisConfiguration(address: address)
    }

    private func move(
        _ old: OldNodes, _ new: NewNodes, recorded: Successor?, _ progress: (Step) -> Void
    ) async throws -> Int64? {
        let (leaving, coming) = (await old.survey(), try await new.survey())
        let plan = try MovePlan(from: leaving, to: coming, recorded: recorded?.id)
        let ofStore = try await store?.successor()
        let earlier = plan.retirable.compactMap { leaving[$0].record?.successor } + [ofStore].compactMap(\.self)
        let (cluster, isNew) = nextCluster(plan, coming, earlier: earlier)
        let successor = Successor(id: cluster?.id ?? ChoiceWord.store.rawValue, servers: target.servers)

        // Before anything changes, so that a refused move stops no lock.
        var rivals = earlier.filter { $0.id != successor.id }
        let free = NodeSet(
            plan.representatives(among: leaving).filter { place in
                oldNodesAreGone || leaving[place].record?.successor.map { $0.id == successor.id } ?? true
            })
        if !oldNodesAreGone, let rival = rivals.first(where: { $0 == ofStore }) ?? rivals.first,
            rival == ofStore || free.union(plan.joined).count < old.needed
        {
            throw rival.refusal
        }
        try require(free.union(plan.joined), of: leaving, hasBegun: false)
        if let recorded, plan.old == nil, recorded.id != successor.id { rivals.append(recorded) }
        let overruled = oldNodesAreGone ? try await requireGone(rivals) : []
        if !plan.isFinished { try await new.prepare(coming, for: isNew ? cluster : nil) }
        let begun = try await store?.begin(to: successor.id, shortestWait: target.usualTTL)
        if begun == nil, plan.isFinished { return nil }

        var retired: NodeSet = []
        if let former = plan.old {
            let stopped = await old.retire(plan.retirable, from: former, advice: advice)
            // Only now do the nodes record no further server.
            let survey = await old.survey()
            retired = NodeSet(plan.representatives(among: survey).filter(stopped.contains))
            try require(retired.union(plan.joined), of: survey, hasBegun: true)
            progress(.retired(stopped.union(plan.joined).count, of: leaving.count))
        }
        // The store may have granted locks itself.
        let unseen: Duration? = recorded == nil ? begun?.longest : nil
        let end = runtime.now.advanced(by: unseen.map(AdmissionRule.neededMemory(forLeasesOf:)) ?? .zero)
        if !leaving.isEmpty {
            let longest = plan.old?.maximumTTL ?? begun?.longest ?? plan.new?.maximumTTL ?? Self.usualMaximumTTL
            // A node that was not retired goes on granting until its clients hear of the move from the store.
            let margin: Duration = store != nil && retired.count < old.needed ? LockCluster.choiceInterval : .zero
            try await old.awaitLeases(
                on: retired, atMost: AdmissionRule.neededMemory(forLeasesOf: longest + margin), progress: progress)
        }
        if runtime.now < end {
            progress(.waits(runtime.now.duration(to: end)))
            try await runtime.sleep(until: end)
        }

        let marks: [Int64] = await old.survey().compactMap(\.record?.high) + [begun?.high ?? 0]
        let floor: Int64 = max(marks.max() ?? 0, try await clockFloor(of: store?.client ?? new.clients.all[0]))
        try await copyClaims(from: retired.map { old.clients.all[$0] }, to: new.clients.all)
        try await new.requireUnchanged(since: coming)
        if let former = plan.old {
            let asked = NodeSet(retired.filter(free.contains))
            let agreed = await old.record(successor, at: asked, of: former, overruled: overruled)
            // With the operator's word, the nodes that answer decide alone.
            guard agreed.union(plan.joined).count >= (oldNodesAreGone ? asked.count : old.needed) else {
                throw LockError.invalid("another move was faster, or an old node has stopped answering: run it again")
            }
        }
        if let cluster {
            if begun != nil { try await store?.record(successor, overruled: overruled) }
            try await new.activate(as: cluster, surveyed: coming, floor: floor)
        }
        if begun != nil {
            try await store?.finish(
                with: successor.id, servers: target.servers, longest: cluster?.aftermath ?? target.usualTTL)
        }
        return floor
    }

    /// The cluster that the new nodes have, or that an interrupted move has chosen for them, or else a new one.
    /// - Returns: No cluster if the locks go to the store.
    private func nextCluster(
        _ plan: MovePlan, _ coming: NewNodes.Survey, earlier: [Successor]
    ) -> (cluster: ClusterDescriptor?, isNew: Bool) {
        guard !target.isStore, plan.new == nil else { return (plan.new, false) }
        let inherited: Duration? = plan.reusesNodes ? plan.old?.maximumTTL : nil
        func cluster(_ id: String) -> ClusterDescriptor {
            ClusterDescriptor(id: id, nodes: coming.count, maximumTTL: inherited ?? Self.usualMaximumTTL)
        }
        let chosen = earlier.map { cluster($0.id) }.first { NewNodes.areInvited(coming, to: $0) }
        return (chosen ?? cluster(runtime.randomHex(bytes: 16)), chosen == nil)
    }

    /// Checks the operator's word as far as possible: no server of these clusters answers as one of its nodes.
    /// - Returns: Their ids.
    private func requireGone(_ clusters: [Successor]) async throws(LockError) -> Set<String> {
        for cluster in Set(clusters) {
            let nodes = LockClusterConfiguration(nodes: cluster.addresses.map(configuration)).nodes
            let clients = NodeClients(nodes, transport: transport, runtime: runtime)
            let records = await clients.onAll { [keys] _, client throws(RedisError) in
                try await NodeRecord.read(client, keys)
            }
            await clients.close()
            let answers = records.contains { result in
                switch result {
                case .success(let record): record.clusterID == cluster.id
                case .failure(let error): error.code == .handshakeRefused || error.code == .server
                }
            }
            if answers || cluster.isStore { throw cluster.refusal }
        }
        return Set(clusters.map(\.id))
    }

    private static let usualMaximumTTL: Duration = .seconds(60)

    /// What the old nodes tell their clients.
    private var advice: String {
        let step = target.isStore ? "the store: leave HOLDFAST_NODES out" : "\(target.servers): set HOLDFAST_NODES"
        return "it was retired, and the locks go to \(step); if 'holdfast cluster move' was interrupted, run it again"
    }

    /// Refuses the move unless the old nodes that may still vote are no quorum.
    private func require(_ stopped: NodeSet, of nodes: [MovePlan.Node], hasBegun: Bool) throws(LockError) {
        let needed = MovePlan.needed(of: nodes.count)
        guard stopped.count < needed, !oldNodesAreGone else { return }
        let reasons = nodes.indices.filter { !stopped.contains($0) }.map { place in
            switch nodes[place].sighting {
            case .failure(let error): "\(nodes[place].address): \(error.message)"
            case .success:
                "\(nodes[place].address): "
                    + (hasBegun ? "it refuses" : "it is empty or superseded, or its record does not fit this list")
            }
        }
        throw .invalid(
            "\(needed) of the \(nodes.count) old nodes must be retired, or they would go on granting locks, but only "
                + "\(stopped.count) can be (\(reasons.joined(separator: "; "))). Name their URLs in --from, or start "
                + "them. If they will never run again, add --old-nodes-are-gone. "
                + (hasBegun ? "No lock is granted until the move is repeated" : "Nothing was changed"))
    }

    /// The marks of old nodes may lack tokens that they have forgotten, or that only absent nodes know.
    private func clockFloor(of server: RedisClient) async throws -> Int64 {
        guard let time = try await server.time(), let floor = AdmissionFloor.value(at: max(time, runtime.wallTime))
        else { throw LockError.invalid("the clock of \(server.server) is not between 2020 and 2162: set it right") }
        return floor
    }

    /// A write whose outcome is unknown must keep other writers out on the new nodes too.
    private func copyClaims(from retired: [RedisClient], to nodes: [RedisClient]) async throws(RedisError) {
        let own: [RedisClient] = [store?.client].compactMap(\.self).filter { $0.configuration.partition == nil }
        let destinations: [RedisClient] = target.isStore ? own : nodes
        for source in target.isStore ? retired : retired + own {
            try await source.scan(prefix: keys.claimPrefix) { found throws(RedisError) in
                for key in found.map({ RedisArgument($0) }) {
                    let fields: [RedisArgument] =
                        try await source.send(RedisCommand("HGETALL", key).idempotent).array?
                        .compactMap(\.bytes).map { RedisArgument($0) } ?? []
                    for destination in destinations where !fields.isEmpty {
                        try await destination.send(RedisCommand("HSET", arguments: [key] + fields).idempotent)
                    }
                }
            }
        }
    }
}
