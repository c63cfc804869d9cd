import ArgumentParser
import HoldfastChaos
import HoldfastCluster
import HoldfastJobs
import HoldfastLocks
import HoldfastMeasurement
import HoldfastRedis
import HoldfastRuntime

struct BenchAgents: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "agents", abstract: "Measure the cost of a step of a durable run, or of whole runs.",
        discussion: """
            Starts a store on this machine and stops it at the end. The store syncs every write to disk unless --fsync \
            says otherwise. The model answers immediately and the tool does nothing, so only the cost of the run \
            itself is measured. 'holdfast bench capacity runs' measures your own store and workflows.

            Fields of --json: step_us is the time from one recorded answer to the next; early_us and late_us are its \
            mean over the first and the last 24 steps; round_trips_per_step counts the worker's requests; runs_per_s \
            is the throughput of short runs, 64 at once.

            With --whole-runs it times workflows of three steps from the call to the result: in the caller's process \
            and on a worker, one at a time and 32 at once. The servers then default to those of 'holdfast cluster up': \
            --nodes 5 --fsync always. In --json, place and callers name the load; completed, runs_per_s and run_us are \
            the number, rate and duration of the runs; commands_per_run counts the store's commands, also those inside \
            scripts, and connections_per_run its new connections.

            Examples:
              holdfast bench agents --html agents.html
              holdfast bench agents --nodes 5 --fsync everysec
              holdfast bench agents --whole-runs
              holdfast bench agents --whole-runs --delay 1ms
              holdfast bench agents --steps 1000 --fsync no --json
              holdfast bench agents --replicas 2 --nodes 3
              holdfast bench agents --nodes 3 --writes --rounds 5
            """)

    @Option(help: ArgumentHelp("The number of steps in the measured run, 50 to 1000.", valueName: "count"))
    var steps: Preference<Int> = Preference(default: 500)

    @Option(help: "When the store syncs its writes to disk.")
    var fsync: AppendFsync = .always

    @Option(help: ArgumentHelp("Give the store so many replicas, and wait for one at each write.", valueName: "count"))
    var replicas: Int = 0

    @Option(help: ArgumentHelp("Start so many lock nodes, on which each call leaves its mark.", valueName: "count"))
    var nodes: Preference<Int> = Preference(default: 0)

    @Flag(help: "Measure a graph with a node for the model and a node for the tool.")
    var graph = false

    @Flag(help: "Compare calls under a lock with checked writes. Needs --nodes.")
    var writes: Bool = false

    @Flag(help: "Measure whole short runs instead of the steps of a long one.")
    var wholeRuns: Bool = false

    @Option(
        help: ArgumentHelp("How long each load of --whole-runs lasts, 0.1 to 60. Default: 2.", valueName: "seconds"))
    var seconds: Double?

    @OptionGroup var common: BenchOptions
    @OptionGroup var output: OutputOptions

    private var stepCount: Int { steps.or(nil) }
    private var nodeCount: Int { nodes.or(wholeRuns ? 5 : nil) }

    func validate() throws {
        guard (50...1000).contains(stepCount) else { throw ValidationError("--steps must be 50 to 1000.") }
        if wholeRuns, steps.isGiven || graph || writes {
            throw ValidationError("--whole-runs has a workflow of its own: leave out --steps, --graph and --writes.")
        }
        if writes, nodeCount == 0 || graph { throw ValidationError("--writes needs --nodes, and excludes --graph.") }
        guard let seconds else { return }
        guard wholeRuns else { throw ValidationError("--seconds needs --whole-runs; without it, give --steps.") }
        guard (0.1...60).contains(seconds) else { throw ValidationError("--seconds must be 0.1 to 60.") }
    }

    private func description(of work: String) -> String {
        var parts: [String] = [work, "fsync \(fsync.rawValue)"]
        if replicas > 0 { parts.append(replicas.counted("replica")) }
        if nodeCount > 0 { parts.append(nodeCount.counted("lock node")) }
        return (parts + common.distance).joined(separator: ", ")
    }

    func run() async throws {
        if common.isDelayed, replicas > 0 { throw BenchMistake.linkedSentinels }
        try await wholeRuns ? measureWholeRuns() : measureSteps()
    }

    private func measureSteps() async throws {
        let subject: BenchPage.Subject = BenchPage.Subject(
            title: "Durable agents", unit: "runs",
            latency: "The time of a step: an answer of the model, a tool call and its result.")
        let protections: [AgentLoad.Protection?] = writes ? AgentLoad.Protection.allCases : [nil]
        let work: String = description(of: "\(graph ? "a graph" : "an agent") of \(stepCount) steps")
        let loads: [String] = protections.map { work + ($0.map { ", calls with '\($0.rawValue)'" } ?? "") }
        try await measure(subject, loads) { index, store, locks in
            var load: AgentLoad = AgentLoad(steps: stepCount)
            (load.isGraph, load.protection, load.locks) = (graph, protections[index], locks)
            return BenchAgentsReport(
                try await load.run { RedisClient(store, scripts: JobScripts.all) },
                name: load.protection?.rawValue ?? (graph ? "graph" : "agent"))
        }
    }

    private func measureWholeRuns() async throws {
        let subject: BenchPage.Subject = BenchPage.Subject(
            title: "Whole runs", unit: "runs", latency: "The time from starting a run until its caller sees the end.")
        let loads: [RunLoad] = RunLoad.Place.allCases.flatMap { place in
            [1, 32].map { RunLoad(place, callers: $0, for: .seconds(seconds ?? 2)) }
        }
        let descriptions: [String] = loads.map { description(of: "runs of \(RunLoad.steps) steps \($0.name)") }
        try await measure(subject, descriptions) { index, store, locks in
            BenchWholeRunsReport(loads[index], try await loads[index].run(on: store, locks: locks))
        }
    }

    /// Starts the servers, and calls `body` with the index of each load in each round.
    private func measure<Run: BenchRun>(
        _ subject: BenchPage.Subject, _ loads: [String],
        _ body: (Int, RedisConfiguration, LockCluster?) async throws -> Run
    ) async throws {
        let session: BenchSession = try BenchSession(subject, loads: loads, common, output)
        try BenchSession.reportUnusedStore("use 'holdfast bench capacity runs'")
        try await withTemporaryCluster(nodes: nodeCount, replicas: replicas, storeFsync: fsync) { cluster in
            if nodeCount > 0 { _ = try await LockCluster.initialize(LockClusterConfiguration(urls: cluster.nodeURLs)) }
            let servers = try BenchServers(cluster).behind(delay: common.delay.duration)
            try await servers.withLinks { links in
                guard let store = links.store else { preconditionFailure("the cluster has a store") }
                try await session.run(on: servers, beside: BenchRounds.Reference(server: store)) { index in
                    if links.nodes.isEmpty { return try await body(index, store, nil) }
                    let locks = try await LockCluster.connect(LockClusterConfiguration(nodes: links.nodes))
                    return try await withCleanUp({ await locks.close() }) { try await body(index, store, locks) }
                }
            }
        }
    }
}
