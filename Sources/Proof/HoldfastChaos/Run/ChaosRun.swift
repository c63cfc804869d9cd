import Foundation
import HoldfastCluster
package import HoldfastHistory
import HoldfastLocks
package import HoldfastRuntime

/// One run of a scenario. It starts the servers and workers, injects the faults, stops everything, and judges the
/// history.
package struct ChaosRun: Sendable {
    /// The result and the history of a run.
    package struct Outcome: Sendable {
        package var result: ChaosResult
        package var history: History

        /// The verdicts as JUnit XML.
        package var junit: String { JUnitReport.text([result], []) }

        /// The report as one HTML page.
        /// - Parameter command: The command that repeats the run.
        package func page(command: String) -> String { HTMLReport.text(result, history, command: command) }
    }

    private let scenario: Scenario
    private let options: ChaosOptions
    private let runtime: any Runtime
    private let watch: @Sendable (ChaosSnapshot) -> Void
    /// Called with the result while the servers still run, which end when it returns.
    package var beforeEnd: @Sendable (ChaosResult) async -> Void = { _ in }

    /// - Parameter watch: Called with the current state a few times a second.
    package init(
        _ scenario: Scenario, _ options: ChaosOptions, runtime: any Runtime = LiveRuntime(),
        watch: @escaping @Sendable (ChaosSnapshot) -> Void = { _ in }
    ) {
        self.scenario = scenario
        self.options = options
        self.runtime = runtime
        self.watch = watch
    }

    /// Runs the scenario. No process is left running, even after an error.
    /// - Throws: ``ChaosError``, ``ClusterError`` or another error when the scenario could not be run.
    package func run() async throws -> Outcome {
        let directory =
            options.directory
            ?? FileManager.default.temporaryDirectory.path + "/holdfast-chaos-" + runtime.randomHex(bytes: 6)
        defer { if options.directory == nil { try? FileManager.default.removeItem(atPath: directory) } }
        // For this user only: what workers are told may hold the store's password.
        try FileManager.default.createDirectory(
            atPath: directory, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        for part in ["history", "orders", "logs"] {
            let path = "\(directory)/\(part)"
            if FileManager.default.fileExists(atPath: path) {
                throw ChaosError("\(directory) contains an earlier run: choose another directory, or remove it")
            }
            try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        }
        watch(ChaosSnapshot())
        var configuration = ClusterConfiguration(
            nodes: options.nodes == nil ? scenario.topology.nodes + scenario.spareNodes : 0,
            stores: options.store == nil ? 1 : 0, directory: directory + "/cluster")
        if options.store == nil {
            (configuration.replicas, configuration.shards) = (scenario.topology.replicas, scenario.topology.shards)
            configuration.partitions = scenario.topology.partitions
        }
        configuration.isThrowAway = true
        if options.mutant == .fsyncOff { configuration.storeFsync = .never }
        if scenario.topology.nodes == 0, scenario.workload.kind != .jobs, scenario.topology.replicas == 0 {
            // Like a managed server it has no name, so nothing proves that it has kept its data.
            configuration.extraSettings["store-1"] = [ServerSetting("syslog-ident", "redis")]
        }
        let tools = try await prepare(&configuration, in: directory)
        do {
            let ground = try await Ground.lay(configuration, options, runtime: runtime)
            let outcome = try await withCleanUp(ground.stop) { try await suffer(directory, ground, tools) }
            try await tools.kernel?.close()
            return outcome
        } catch {
            try? await tools.kernel?.close()
            throw (error as? ChaosError)?.quoting(logs: "\(directory)/logs") ?? error
        }
    }

    /// Makes what the faults need that must be there before the servers.
    private func prepare(
        _ configuration: inout ClusterConfiguration, in directory: String
    ) async throws -> FaultTools {
        let (kinds, nodes) = (scenario.faults.map(\.kind), scenario.topology.nodes)
        var tools = FaultTools()
        // Nodes that were given have started already.
        if options.nodes == nil {
            if kinds.contains(where: \.isOfClock) {
                tools.clocks = try await Clocks.prepare(nodes: nodes, in: directory, runtime: runtime)
                tools.clocks?.equip(&configuration)
            }
            if kinds.contains(where: \.isOfDisk) {
                tools.disks = try await Disks.prepare(nodes: nodes, in: directory)
                tools.disks?.equip(&configuration)
            }
            if kinds.contains(where: \.isOfMaintenance) {
                tools.inventory = try NodeInventory(nodes: nodes, password: runtime.randomHex(bytes: 16), in: directory)
                tools.inventory?.equip(&configuration)
            }
        }
        if kinds.contains(.powerFailure) { tools.syncLog = try await SyncLog.equip(&configuration, in: directory) }
        if kinds.contains(where: \.isOfKernel) { tools.kernel = await KernelNetwork.prepare() }
        return tools
    }

    private func suffer(
        _ directory: String, _ ground: Ground, _ prepared: FaultTools
    ) async throws -> Outcome {
        // Nodes that were given are somebody's cluster already.
        if !ground.members.isEmpty {
            _ = try await LockCluster.initialize(
                try LockClusterConfiguration(urls: prepared.listed(ground.nodeURLs)),
                maximumTTL: scenario.application == nil ? scenario.workload.maximumTTL : .seconds(60), runtime: runtime)
        }
        var settings = WorkerSettings(scenario.workload, store: ground.store, mutant: options.mutant)
        settings.passwordFile = prepared.inventory?.passwordFile
        try settings.save(in: directory)
        let history = try HistoryWriter(
            path: "\(directory)/history/chaos.jsonl", client: "chaos", number: 0, runtime: runtime)
        var tools = prepared
        if let application = scenario.application {
            tools.aimer = Aimer(run: directory, seed: options.seed, recorded: application.recorded, runtime: runtime)
            try tools.aimer?.orders.prepare()
        }
        if scenario.faults.contains(where: { $0.kind.isOfNetwork && $0.target == .store }) {
            var store = try Ground.given([ground.store])
            store[0].name = ground.cluster?.primary?.name ?? "store"
            tools.storeLinks = try await Links.start(workers: scenario.topology.workers, nodes: store, runtime: runtime)
        }
        if scenario.faults.contains(where: { $0.kind.isOfNetwork && $0.target != .store }) {
            tools.links = try await Links.start(
                workers: scenario.topology.workers, nodes: ground.nodes, runtime: runtime)
        }
        let stage = ChaosStage(
            scenario: scenario, options: options, directory: directory, ground: ground, tools: tools,
            driver: try driver(directory, ground, history), history: history, runtime: runtime, watch: watch)
        return try await withCleanUp({ await leave(stage) }) {
            let outcome = try await stage.play()
            await beforeEnd(outcome.result)
            return outcome
        }
    }

    private func leave(_ stage: ChaosStage) async {
        await stage.driver.close()
        await stage.tools.links?.close()
        await stage.tools.storeLinks?.close()
    }

    private func driver(
        _ directory: String, _ ground: Ground, _ history: HistoryWriter
    ) throws -> any WorkloadDriver {
        let (workload, store) = (scenario.workload, ChaosStore(url: ground.store, mutant: options.mutant))
        if let application = scenario.application {
            return try ApplicationDriver(
                application, drain: scenario.budget.drain, seed: options.seed, ground: ground, directory: directory,
                history: history, runtime: runtime)
        }
        if let adapter = options.adapter {
            return AdapterDriver(
                adapter, workload, nodes: options.nodeURLs(linked: ground.nodeURLs), store: store.url,
                log: "\(directory)/logs/adapter.log",
                history: history, runtime: runtime)
        }
        return switch workload.kind {
        case .agents:
            try AgentDriver(
                workload, seed: options.seed, store: store, storeForgets: scenario.storeForgets, directory: directory,
                history: history, runtime: runtime)
        case .races:
            try RaceDriver(
                workload, seed: options.seed, store: store, directory: directory, history: history, runtime: runtime)
        case .jobs: try JobDriver(workload, seed: options.seed, store: store, history: history, runtime: runtime)
        case .counter, .election, .leader, .readers:
            try RegisterDriver(workload, store: store, history: history, runtime: runtime)
        }
    }
}
