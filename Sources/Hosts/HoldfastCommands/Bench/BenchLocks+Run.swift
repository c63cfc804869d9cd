import HoldfastChaos
import HoldfastCluster
import HoldfastConnection
import HoldfastLocks
import HoldfastMeasurement
import HoldfastRedis
import HoldfastRuntime

extension BenchLocks: LockNodeStarter {
    static let ownNodes: Int = 5

    private static let subject: BenchPage.Subject = BenchPage.Subject(
        title: "Locks", unit: "cycles", latency: "The time from requesting a lock to holding it.")

    /// A page or a comparison without further options shows several numbers of clients, and processes that compete.
    var plans: [LockPlan] {
        func plan(_ clients: Int, isStruck: Bool = fault != nil) -> LockPlan {
            var load: LockLoad = LockLoad(clients: clients, names: names, place: executor, for: .seconds(seconds))
            (load.hold, load.ttl, load.rate) = (hold.duration, ttl.duration, rate)
            var plan: LockPlan = LockPlan(load: load, processes: processes)
            plan.isStruck = isStruck
            return plan
        }
        if clients.isGiven { return clients.counts.map { plan($0) } }
        let isSurvey: Bool =
            baselineAdapter == nil && (adapters.count > 1 || common.results.html != nil && fault == nil)
        guard isSurvey, processes == 1, rate == nil else { return [plan(processes)] }
        var plans: [LockPlan] = (adapters.isEmpty ? [1, 4, 16, 64] : [1, 2, 4, 8]).map { plan($0, isStruck: false) }
        if names == .own {
            var contest: LockPlan = plan(8, isStruck: false)
            contest.load.names = .shared
            contest.load.hold = hold.duration > .zero ? hold.duration : .milliseconds(5)
            (contest.processes, contest.isOnAxis) = (8, false)
            plans.append(contest)
        }
        if fault != nil {
            plans.append(plan(4))
            plans[plans.count - 1].isOnAxis = false
        }
        return plans
    }

    var canStartNodes: Bool { true }

    var strikesProcesses: Bool {
        !connection.namesUsableNodes && common.strikesProcesses(loads: plans.count * max(1, adapters.count))
    }

    private func description(of plan: LockPlan, nodes: Int, contestant: Int = 0) -> String {
        let load: LockLoad = plan.load
        var parts: [String] = [nodes.counted("lock node")] + common.distance
        if let nodeDelay { parts.append("at \(nodeDelay.times.map(\.shown).joined(separator: " / "))") }
        if let fsync, fsync != .never { parts.append("fsync \(fsync.rawValue)") }
        if ask == .all { parts.append("all asked at once") }
        if adapters.isEmpty {
            parts.append(
                "\(load.clients.counted("client")) on the \(load.place == .loop ? "event loop" : "global pool")")
            if plan.processes > 1 { parts.append("in \(plan.processes) processes") }
        } else {
            parts.append("\(load.clients.counted("client")) through an adapter each")
        }
        parts.append(load.names == .own ? "a lock of its own each" : "one lock for all")
        if load.hold > .zero { parts.append("held for \(load.hold.shown)") }
        if let rate { parts.append("\(rate) due a second") }
        if let fault, plan.isStruck {
            parts.append("through the fault \(fault.kind.rawValue)\(fault.count.map { ":\($0)" } ?? "")")
        }
        // A library's name has its version, so a stored baseline knows a contestant by its position.
        if adapters.count > 1 { parts.append("adapter \(contestant + 1)") }
        return parts.joined(separator: ", ")
    }

    func run() async throws {
        let given: [String]? = connection.namesUsableNodes ? try connection.nodeURLs() : nil
        if given == nil, connection.storeURL() != nil {
            try BenchSession.reportUnusedStore("use 'holdfast bench capacity locks'")
        }
        if adapters.isEmpty { return try await measureOurs(on: given) }
        do { try await measureAdapters(on: given) } catch let error as ChaosError {
            // A gate must not take a crash for a slowdown.
            throw CommandFailure(error.description, code: .undecided)
        }
    }

    private func withOwnServers(nodes: Int, stores: Int, _ body: (LocalCluster) async throws -> Void) async throws {
        let fsync: NodeFsync = self.fsync ?? .never
        try await withTemporaryCluster(
            nodes: nodes, stores: stores, nodeFsync: fsync.policy, storeFsync: fsync.policy,
            nodeSettings: fsync.settings
        ) { cluster in
            if nodes > 0 {
                _ = try await LockCluster.initialize(
                    LockClusterConfiguration(urls: cluster.nodeURLs), maximumTTL: max(ttl.duration, .seconds(60)))
            }
            try await body(cluster)
        }
    }

    /// Runs one measurement, with the fault if its plan has one.
    /// - Parameter cluster: The nodes' processes, if the benchmark has started them.
    /// - Parameter body: Gets the URLs under which the clients reach the nodes.
    private func measure<Figures>(
        _ plan: LockPlan, on nodes: [String], of cluster: LocalCluster?,
        _ body: ([String], @escaping BenchStart.Ready) async throws -> Figures
    ) async throws -> (figures: Figures, fault: BenchFault.Record?) {
        func run(on nodes: [String], _ strike: BenchFault?) async throws -> (Figures, BenchFault.Record?) {
            try await BenchStart.run(for: plan.load.span, with: strike) { try await body(nodes, $0) }
        }
        guard let fault, plan.isStruck else { return try await run(on: nodes, nil) }
        let count: Int = min(nodes.count, fault.count ?? max(1, (nodes.count - 1) / 2))
        if let cluster, strikesProcesses {
            return try await run(on: nodes, BenchFault(fault.kind, count: count, of: cluster, used: nodes.count))
        }
        return try await Proxies.with(nodes, forFaults: true) {
            try await run(on: $0.urls, BenchFault(fault.kind, count: count, in: $0))
        }
    }

    private func tls(for nodes: [String]) throws -> NIOTransport.TLSProvider? {
        let redis: [String] = nodes.filter { Contestant.Server(url: $0) == .redis }
        return try connection.tls.provider(for: redis.map { try RedisConfiguration(url: $0) })
    }

    /// The nodes under their own URLs, with the delays that the clients are to meet.
    private func servers(_ nodes: [String]) throws -> BenchServers {
        // The nodes that the benchmark starts have no password, and adapters find theirs in the URLs.
        let given = connection.namesUsableNodes && adapters.isEmpty ? try connection.nodeConfigurations() : nil
        let configurations: [RedisConfiguration?] =
            try given ?? nodes.map { Contestant.Server(url: $0) == .redis ? try RedisConfiguration(url: $0) : nil }
        return try BenchServers(
            nodes: Array(zip(nodes, configurations)), tls: try tls(for: nodes),
            areTemporary: !connection.namesUsableNodes
        ).behind(delay: common.delay.duration, nodeDelays: nodeDelay?.times)
    }

    // MARK: - Holdfast's locks in this process

    private func measureOurs(on given: [String]?) async throws {
        let loads: [String] = plans.map { description(of: $0, nodes: given?.count ?? Self.ownNodes) }
        let session: BenchSession = try BenchSession(Self.subject, loads: loads, common, output)
        func reach(_ nodes: [String], of cluster: LocalCluster?) async throws {
            let servers = try servers(nodes)
            guard common.isDelayed || nodeDelay != nil || fault != nil else {
                return try await measureOurs(session, servers, on: nodes, of: cluster)
            }
            try await Proxies.with(nodes, delays: servers.nodeDelays, tls: try tls(for: nodes)) {
                try await measureOurs(session, servers, on: $0.urls, of: cluster)
            }
        }
        if let given { return try await reach(given, of: nil) }
        try await withOwnServers(nodes: Self.ownNodes, stores: 0) { try await reach($0.nodeURLs, of: $0) }
    }

    private func measureOurs(
        _ session: BenchSession, _ servers: BenchServers, on nodes: [String], of cluster: LocalCluster?
    ) async throws {
        // The nodes that the benchmark starts, and those of a directory, have no password.
        let given: [RedisConfiguration] = connection.namesUsableNodes ? try connection.nodeConfigurations() : []
        let password: PasswordOrigin? =
            given.contains { $0.passwordSource != nil } ? connection.passwords.nodes : nil
        var first: RedisConfiguration = try RedisConfiguration(url: nodes[0])
        first.passwordSource = given.first?.passwordSource
        // The users of lock nodes may be limited to keys with this prefix.
        let reference: BenchRounds.Reference = BenchRounds.Reference(
            server: first, transport: try connection.transport(to: [first]), key: "holdfast:bench-reference")
        try await session.run(on: servers, beside: reference) { index in
            let plan: LockPlan = plans[index]
            let (figures, record) = try await measure(plan, on: nodes, of: cluster) { urls, ready in
                try await BenchLockClients(
                    order: .init(load: plan.load, nodes: urls, asksAll: ask == .all, password: password),
                    processes: plan.processes, tls: connection.tls
                ).run(ready: ready)
            }
            return BenchLocksReport(plan, figures, nodes: nodes.count, asked: ask.rawValue, fault: record)
        }
    }

    // MARK: - Libraries behind adapters

    private func measureAdapters(on given: [String]?) async throws {
        var contestants: [Contestant] = []
        for (index, adapter) in adapters.enumerated() {
            contestants.append(
                try await Contestant(try InstalledAdapters.command(adapter), name: name(index), given: given))
        }
        let loads: [String] = plans.flatMap { plan in
            contestants.enumerated().map { index, one in
                let count: Int =
                    given.map(one.nodes)?.count ?? (one.server == .redis && !one.usesOneServer ? Self.ownNodes : 1)
                return description(of: plan, nodes: count, contestant: index)
            }
        }
        let session: BenchSession = try BenchSession(
            Self.subject, loads: loads, contestants: contestants.count, isLastBaseline: baselineAdapter != nil, common,
            output)
        // The protocol of adapters names a store.
        try await withOwnServers(nodes: given == nil ? Self.ownNodes : 0, stores: 1) { cluster in
            func reach(_ nodes: [String]) async throws {
                let servers = try servers(nodes)
                let delays = servers.nodeDelays + [common.delay.duration]
                try await Proxies.with(nodes + cluster.storeURLs, delays: delays, tls: try tls(for: nodes)) {
                    try await measure(
                        contestants, session, servers, on: $0.urls.dropLast(), store: $0.urls[nodes.count], of: cluster)
                }
            }
            guard given == nil, contestants.contains(where: { $0.server == .postgreSQL }) else {
                return try await reach(given ?? cluster.nodeURLs)
            }
            try await NodeRequest.postgreSQL.withServers(runtime: LiveRuntime()) {
                try await reach(cluster.nodeURLs + $0)
            }
        }
    }

    private func measure(
        _ contestants: [Contestant], _ session: BenchSession, _ servers: BenchServers, on nodes: [String],
        store: String,
        of cluster: LocalCluster
    ) async throws {
        var inspections: [AdapterLoad.Inspection] = []
        for (index, one) in contestants.enumerated() {
            let load: AdapterLoad = AdapterLoad(one.adapter, nodes: one.nodes(among: nodes), store: store)
            inspections.append(try await naming(index) { try await load.inspect(plans[0].load) })
        }
        let libraries: [String] = inspections.map(\.library)
        let reference = BenchRounds.Reference(server: try RedisConfiguration(url: store))
        try await session.run(on: servers, beside: reference) { load in
            let (plan, index): (LockPlan, Int) = (plans[load / contestants.count], load % contestants.count)
            let one: Contestant = contestants[index]
            let own: [String] = one.nodes(among: nodes)
            let (outcome, record) = try await measure(plan, on: own, of: one.server == .redis ? cluster : nil) {
                urls, ready in
                try await naming(index) {
                    try await AdapterLoad(one.adapter, nodes: urls, store: store).run(plan.load, ready: ready)
                }
            }
            return BenchLocksReport(
                plan, outcome, inspections[index], contestant: label(index, among: libraries), nodes: own.count,
                fault: record)
        }
    }

    /// A contestant's name in tables; nil if it has no rival.
    private func label(_ index: Int, among libraries: [String]) -> String? {
        if libraries.count == 1 { return nil }
        if baselineAdapter != nil, index == libraries.count - 1 { return "\(libraries[index]) (baseline)" }
        let isShared: Bool = libraries.prefix(max(1, adapter.count)).count { $0 == libraries[index] } > 1
        return libraries[index] + (isShared ? " (\(index + 1))" : "")
    }

    /// An adapter's name in errors, which is not its command line, because that may hold a password.
    private func name(_ index: Int) -> String {
        if InstalledAdapters.names.contains(adapters[index]) { return "the adapter \(adapters[index])" }
        return baselineAdapter != nil && index == adapters.count - 1 ? "the baseline's adapter" : "adapter \(index + 1)"
    }

    private func naming<Value>(_ index: Int, _ body: () async throws -> Value) async throws -> Value {
        do { return try await body() } catch let error as ChaosError where adapters.count > 1 {
            throw ChaosError("with \(name(index)): \(error.description)")
        }
    }
}
