import Foundation
import HoldfastCluster
import HoldfastHistory
package import HoldfastRedis
package import HoldfastRuntime

/// Tests lock nodes and the lock library that uses them. A ``LockSearch`` disturbs each command of each operation. Then
/// clients are killed, paused and cut off from the nodes at random, and the recorded history is judged. Nodes that are
/// given are not harmed: they are not signalled, shut down or reconfigured.
///
/// The lock names on the nodes begin with `holdfast-verify/`. On a given store, the test writes a few values whose
/// names begin with `holdfast-verify-`, and deletes them at the end.
package struct Verification: Sendable {
    package struct Options: Sendable {
        /// The URLs of the lock nodes. Faults are injected by links in front of the nodes. For TLS and socket files,
        /// tunnels are added.
        package var nodes: [String]
        /// The servers to start in place of ``nodes``.
        package var newNodes: NodeRequest?
        /// Whether all given nodes work.
        package var areNodesWhole: Bool = true
        /// The findings that do not fail the test.
        package var accepted: [FindingName] = []
        /// Whether the test may pass although some scenes were not decided.
        package var acceptsPartial: Bool = false
        /// The URL of the store for the counters; nil to start one for the run.
        package var store: String?
        package var clients = 4
        /// The length of the random faults. The search begins no optional scene after as many seconds.
        package var seconds = 20
        package var seed: UInt64 = 1
        /// The maximum number of increments per second, over all clients.
        package var rate = 100
        /// The faults of the clients and their connections. Those that the lock cannot meet are left out.
        package var faults: [Fault] = Fault.allCases
        /// The command line of an adapter for another lock library; nil to test Holdfast's locks. It may contain a
        /// password, so it is never passed as a program's argument and is in no report.
        package var adapter: String?
        /// The TLS provider for `rediss://` servers.
        package var tls: NIOTransport.TLSProvider?
        package var program: String

        package init(nodes: [String], program: String) {
            self.nodes = nodes
            self.program = program
        }
    }

    package static let lockPrefix = "holdfast-verify/"
    static let lockTTL: Duration = .milliseconds(800)

    let options: Options
    let runtime: any Runtime
    private let watch: @Sendable (ChaosSnapshot) -> Void

    package init(
        _ options: Options, runtime: any Runtime = LiveRuntime(),
        watch: @escaping @Sendable (ChaosSnapshot) -> Void = { _ in }
    ) {
        self.options = options
        self.runtime = runtime
        self.watch = watch
    }

    /// Runs the test. No process is left running, even after an error.
    /// - Throws: ``ChaosError`` or another error when the test could not be run, such as `LockError` when the servers
    ///   are not lock nodes.
    package func run() async throws -> ChaosRun.Outcome {
        let directory = FileManager.default.temporaryDirectory.path + "/holdfast-verify-" + runtime.randomHex(bytes: 6)
        defer { try? FileManager.default.removeItem(atPath: directory) }
        try FileManager.default.createDirectory(
            atPath: directory, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        func run(on nodes: [String]) async throws -> ChaosRun.Outcome {
            // Links stand only before plain TCP, and adapters need not know certificates.
            try await Proxies.with(nodes + [options.store].compactMap(\.self), tls: options.tls) { proxies in
                let nodes = Array(proxies.urls.prefix(nodes.count))
                if options.store != nil { return try await judge(nodes, proxies.urls[nodes.count], directory) }
                return try await withTemporaryCluster(nodes: 0, stores: 1, runtime: runtime) { own in
                    try await judge(nodes, own.storeURLs[0], directory)
                }
            }
        }
        guard let request = options.newNodes else { return try await run(on: options.nodes) }
        return try await request.withServers(runtime: runtime, run)
    }

    private func judge(_ nodes: [String], _ store: String, _ directory: String) async throws -> ChaosRun.Outcome {
        var servers: SearchServers = try SearchServers(
            adapter: options.adapter ?? "\(options.program.shellWord) chaos adapter", nodes: nodes, store: store,
            log: "\(directory)/adapter.log")
        let library: LockLibrary = try await library(on: &servers)
        var record: SearchRecord = try await search(servers, library).run()
        var chaos = ChaosOptions(program: options.program)
        chaos.seed = options.seed
        chaos.directory = "\(directory)/run"
        chaos.nodes = nodes
        chaos.store = store
        if let adapter = options.adapter {
            chaos.adapter = adapter
            chaos.workerArguments = ["chaos", "client"]
            // A fault of a node that nobody uses could never be confirmed.
            if !record.nodes.isEmpty { chaos.linkedNodes = record.nodes }
        }
        let scenario: Scenario = scenario(after: &record, nodes: chaos.linkedNodes?.count ?? nodes.count)
        var outcome: ChaosRun.Outcome = try await ChaosRun(scenario, chaos, runtime: runtime, watch: watch).run()
        outcome.result.judgements.insert(contentsOf: record.judgements, at: 0)
        outcome.result.search = record.report
        outcome.result.require(
            record.checklist(acceptsPartial: options.acceptsPartial), as: "search: each scene was decided")
        return outcome
    }

    private func search(_ servers: SearchServers, _ library: LockLibrary) async -> LockSearch {
        // Holdfast's nodes keep a counter for each name. Another library may have left a lock taken in an earlier run.
        let run: String = options.adapter == nil ? "" : runtime.randomHex(bytes: 3) + "-"
        var search: LockSearch = LockSearch(
            servers: servers, library: library, prefix: Self.lockPrefix + run, runtime: runtime)
        search.faults = options.faults
        search.accepted = options.accepted
        search.seed = options.seed
        search.budget = .seconds(options.seconds)
        search.areNodesWhole = options.areNodesWhole
        if options.newNodes == nil { search.mayForget = await mayForget(servers.nodes.map(\.url)) }
        let began: Instant = runtime.now
        search.watch = { [watch, runtime] played, planned in
            var snapshot: ChaosSnapshot = ChaosSnapshot()
            snapshot.phase = .searching
            snapshot.elapsed = began.duration(to: runtime.now)
            snapshot.applied = played
            snapshot.asked = planned
            watch(snapshot)
        }
        return search
    }

    /// Whether a node says that it answers a write before that is on its disk.
    private func mayForget(_ nodes: [String]) async -> Bool {
        for url in nodes {
            guard let configuration = try? RedisConfiguration(url: url) else { continue }
            let client: RedisClient = RedisClient(configuration, runtime: runtime)
            var isLax: Bool = false
            for (name, safe) in [("appendonly", "yes"), ("appendfsync", "always")] {
                let reply: RedisReply? = try? await client.send(
                    RedisCommand("CONFIG", "GET", RedisArgument(name)).idempotent)
                if let value = reply?.array?.last?.text, value != safe { isLax = true }
            }
            await client.close()
            if isLax { return true }
        }
        return false
    }

    /// Starts the adapter once, without any faults.
    private func library(on servers: inout SearchServers) async throws -> LockLibrary {
        var opened: AdapterProcess?
        do {
            let (process, answer) = try await AdapterProcess.opened(
                servers.adapter, nodes: servers.nodes.map(\.url), store: servers.store, log: servers.log,
                runtime: runtime)
            opened = process
            try LockLibrary(answer).checkLeases()
            try await Self.tryLock(with: process)
            servers.hasStrays = process.process.hasStrays
            await process.stop()
            return LockLibrary(answer)
        } catch {
            await opened?.stop()
            throw ChaosError("\(error)").quoting(log: servers.log)
        }
    }

    /// Takes and releases a lock once. An adapter that cannot do this would otherwise look like a lock that hangs.
    private static func tryLock(with process: AdapterProcess) async throws {
        let lock: String = lockPrefix + RegisterWork.counter(1)
        var request: AdapterRequest = AdapterRequest(acquire: lock, as: .exclusive, for: lockTTL)
        do {
            request = AdapterRequest(release: lock, lease: try await process.ask(request).lease)
            _ = try await process.ask(request)
        } catch let failure as AdapterReply.Failure {
            guard failure.kind == .invalid || failure.kind == .failed else { return }
            throw ChaosError("the adapter cannot \(request.op.rawValue) a lock even without faults (\(failure))")
        }
    }
}
