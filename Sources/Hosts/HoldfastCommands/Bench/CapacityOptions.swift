import ArgumentParser
import HoldfastCluster
import HoldfastConnection
import HoldfastLocks
import HoldfastMeasurement
import HoldfastRedis
import HoldfastRuntime

/// The options that all searches for a capacity have.
struct CapacityOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The highest p99 that you accept. Default: 100ms, or more for slow work.", valueName: "time"))
    var p99: SpanArgument?

    @Option(
        help: ArgumentHelp("Offer no more a second. Default: 100000, or 1000 of your own work.", valueName: "count"))
    var maxRate: Double?

    @Option(help: ArgumentHelp("The length of a stage, 0.1 to 60. Slow work gets longer ones.", valueName: "seconds"))
    var seconds: Double = 2

    @Option(help: ArgumentHelp("Add this time to each round trip to a server; at most 200ms.", valueName: "time"))
    var delay: SpanArgument = SpanArgument(.zero)

    @Option(help: "When the servers that the command starts sync their writes. Default: as with 'holdfast cluster up'.")
    var fsync: AppendFsync?

    @Flag(help: "Do not ask before your servers are saturated, or your work is executed.") var yes: Bool = false

    @OptionGroup var partial: PartialOption
    @OptionGroup var results: ResultOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        if p99?.duration == .zero { throw ValidationError("--p99 must be more than 0.") }
        guard (0.01...1e6).contains(maxRate ?? 1) else { throw ValidationError("--max-rate must be 0.01 to 1000000.") }
        guard (0.1...60).contains(seconds) else { throw ValidationError("--seconds must be 0.1 to 60.") }
        try BenchOptions.validate(delay: delay)
    }

    var namesStore: Bool { connection.storeURL() != nil || connection.namedDirectory() != nil }

    /// The user's servers. The store stands in for lock nodes that the user does not have.
    func givenServers(store wantsStore: Bool, nodes wantsNodes: Bool) throws -> BenchServers {
        if fsync != nil { throw BenchMistake("--fsync is only for servers that the benchmark starts") }
        let locks = try wantsNodes && connection.canLock() ? connection.lockConfiguration() : nil
        let nodes = try locks?.isStore == false ? Array(zip(connection.nodeURLs(), locks?.nodes ?? [])) : []
        let store =
            try wantsStore || nodes.isEmpty ? (connection.requiredStoreURL(), connection.storeConfiguration()) : nil
        return BenchServers(
            store: store, nodes: nodes.map { ($0, $1) },
            tls: try connection.tls.provider(for: nodes.map(\.1) + [store?.1].compactMap(\.self)))
    }

    /// Searches with built-in work: on the user's servers after a confirmation, or on temporary ones.
    func search(
        isGiven: Bool, store: Bool, nodes: NodeOptions?,
        _ body: (CapacityBenchmark, BenchServers.Links) async throws -> CapacityReport
    ) async throws {
        func search(on servers: BenchServers) async throws {
            let servers = try servers.behind(
                delay: delay.duration, nodeDelays: nodes?.nodeDelay?.times, down: nodes?.down ?? 0)
            let benchmark = try benchmark(on: servers, ceiling: 100_000)
            try results.publish(try await servers.withLinks { try await body(benchmark, $0) }, output)
        }
        try results.checkFiles()
        if isGiven {
            let servers = try givenServers(store: store, nodes: nodes != nil)
            if !yes { try Confirmation.require("This saturates your servers, so their other work will have to wait.") }
            return try await search(on: servers)
        }
        try await withTemporaryCluster(
            nodes: nodes == nil ? 0 : BenchLocks.ownNodes, stores: store ? 1 : 0, nodeFsync: fsync ?? .always,
            storeFsync: fsync ?? .always
        ) { cluster in
            if nodes != nil { _ = try await LockCluster.initialize(LockClusterConfiguration(urls: cluster.nodeURLs)) }
            try await search(on: BenchServers(cluster))
        }
    }

    /// Searches with the user's work on the user's workers, after a confirmation.
    func search(
        _ work: OwnWorkOptions, nodes: Bool, _ makeLoad: (RedisClient, CallList) async throws -> any OpenLoad
    ) async throws {
        try results.checkFiles()
        let calls = try work.arguments.map { try CallList(GivenFile.text($0), source: GivenFile.name($0)) } ?? .none
        let benchmark = try benchmark(on: givenServers(store: true, nodes: nodes), ceiling: 1000)
        try await connection.withJobsClient { client in
            let load = try await makeLoad(client, calls)
            if !yes { try Confirmation.require(benchmark.warning(about: load, on: client.server).visible) }
            try results.publish(try await benchmark.run(load), output)
        }
    }

    private func benchmark(on servers: BenchServers, ceiling: Double) throws -> CapacityBenchmark {
        CapacityBenchmark(
            on: servers, limit: p99?.duration, ceiling: maxRate ?? ceiling, span: .seconds(seconds),
            thresholds: try results.thresholds(), acceptsPartial: partial.acceptPartial,
            machine: MachineFacts(holdfast: Version.text),
            showsProgress: !output.json && !output.quiet)
    }
}

/// What stands between a search and its lock nodes.
struct NodeOptions: ParsableArguments {
    @Option(help: ArgumentHelp("Cut off so many lock nodes, in a proxy. They stay untouched.", valueName: "count"))
    var down: Int = 0

    @Option(help: NodeDelays.help) var nodeDelay: NodeDelays?

    func validate() throws { try nodeDelay?.validate() }
}

/// The options of a search with the user's own jobs or runs.
struct OwnWorkOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp("The inputs of your work: one JSON value on each line, used in turn.", valueName: "file"),
        completion: .file())
    var arguments: String?

    /// - Parameters:
    ///   - option: The option that names the user's work.
    ///   - hasBuiltInOptions: Whether an option is given that needs a worker in this process.
    func validate(isGiven: Bool, by option: String, hasBuiltInOptions: Bool, _ builtIn: String) throws {
        if !isGiven, arguments != nil { throw ValidationError("--arguments needs \(option).") }
        if isGiven, hasBuiltInOptions {
            throw ValidationError("With \(option), your own workers do the work: leave out \(builtIn).")
        }
    }
}
