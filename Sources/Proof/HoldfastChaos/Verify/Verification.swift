import Foundation
import HoldfastCluster
import HoldfastHistory
public import HoldfastRedis
public import HoldfastRuntime

/// Tests existing lock nodes and the lock library that uses them. Directed probes look for known mistakes. Then clients
/// are killed, paused and cut off from the nodes, and the recorded history is judged. The nodes themselves are not
/// harmed: they are not signalled, shut down or reconfigured.
///
/// The lock names on the nodes are `holdfast-verify/…`, the same ones every time. On a given store, the test writes a
/// few values whose names begin with `holdfast-verify-`, and deletes them at the end.
public struct Verification: Sendable {
    public struct Options: Sendable {
        /// The URLs of the lock nodes. Faults are injected by links in front of the nodes. For TLS and socket files,
        /// tunnels are added.
        public var nodes: [String]
        /// The URL of the store for the counters; nil to start one for the run.
        public var store: String?
        public var clients = 4
        public var seconds = 20
        public var seed: UInt64 = 1
        /// The maximum number of increments per second, over all clients.
        public var rate = 100
        /// The faults of the clients and their connections.
        public var faults: [Fault]
        /// The command line of an adapter for another lock library; nil to test Holdfast's locks. It may contain a
        /// password, so it is never passed as a program's argument and is in no report.
        public var adapter: String?
        /// The TLS provider for `rediss://` servers.
        public var tls: NIOTransport.TLSProvider?
        public var program: String

        public init(nodes: [String], program: String) {
            self.nodes = nodes
            faults = Fault.all(nodes: nodes.count)
            self.program = program
        }
    }

    /// What an adapter says about the library behind it.
    struct Library: Sendable, Hashable {
        var name: String
        var issuesTokens: Bool
        var extends: Bool = false
    }

    package static let lockPrefix = "holdfast-verify/"
    static let lockTTL: Duration = .milliseconds(800)

    let options: Options
    let runtime: any Runtime
    private let watch: @Sendable (ChaosSnapshot) -> Void

    public init(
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
    public func run() async throws -> ChaosRun.Outcome {
        let directory = FileManager.default.temporaryDirectory.path + "/holdfast-verify-" + runtime.randomHex(bytes: 6)
        defer { try? FileManager.default.removeItem(atPath: directory) }
        let tunnels = Tunnels(tls: options.tls)
        do {
            let outcome = try await run(in: directory, tunnels)
            await tunnels.close()
            return outcome
        } catch {
            await tunnels.close()
            throw error
        }
    }

    private func run(in directory: String, _ tunnels: Tunnels) async throws -> ChaosRun.Outcome {
        var chaos = ChaosOptions(program: options.program)
        chaos.seed = options.seed
        chaos.directory = "\(directory)/run"
        var nodes: [String] = []
        for node in options.nodes { nodes.append(try await tunnels.url(for: node)) }
        chaos.nodes = nodes
        if let store = options.store { chaos.store = try await tunnels.url(for: store) }
        if let adapter = options.adapter {
            chaos.adapter = adapter
            chaos.workerArguments = ["chaos", "client"]
        }
        try FileManager.default.createDirectory(
            atPath: directory, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        if chaos.store != nil { return try await judge(chaos, directory) }
        return try await withTemporaryCluster(nodes: 0, stores: 1, runtime: runtime) { own in
            chaos.store = own.storeURLs[0]
            return try await judge(chaos, directory)
        }
    }

    private func judge(_ chaos: ChaosOptions, _ directory: String) async throws -> ChaosRun.Outcome {
        var other: Library?
        if let adapter = chaos.adapter { other = try await self.library(adapter, chaos, directory) }
        let library: Library = other ?? Library(name: "holdfast", issuesTokens: true)
        let probes: [Judgement] = try await ProbeRun(
            adapter: chaos.adapter ?? "\(options.program.shellWord) chaos adapter",
            library: library, nodes: chaos.nodes ?? [],
            store: chaos.store ?? "", directory: directory, runtime: runtime
        ) { probe in
            var snapshot: ChaosSnapshot = ChaosSnapshot()
            snapshot.latestFault = probe.guarantee
            watch(snapshot)
        }.judge(Probe.allCases.filter { $0.applies(to: library, nodes: options.nodes.count, faults: options.faults) })
        var outcome: ChaosRun.Outcome = try await ChaosRun(scenario(other), chaos, runtime: runtime, watch: watch).run()
        outcome.result.judgements.insert(contentsOf: probes, at: 0)
        outcome.result.verdict = outcome.result.judgements.map(\.verdict).combined
        return outcome
    }

    /// Starts the adapter once, without any faults.
    private func library(_ adapter: String, _ chaos: ChaosOptions, _ directory: String) async throws -> Library {
        let log = "\(directory)/adapter.log"
        var process = try await AdapterProcess.start(adapter, log: log, runtime: runtime)
        do {
            let answer = try await process.open(nodes: chaos.nodes ?? [], store: chaos.store ?? "")
            try await Self.tryLock(with: &process)
            await process.stop()
            return Library(
                name: answer.library ?? "", issuesTokens: answer.tokens ?? false, extends: answer.extends ?? false)
        } catch {
            await process.stop()
            throw ChaosError("\(error)").quoting(log: log)
        }
    }

    /// Takes and releases a lock once. An adapter that cannot do this would otherwise look like a lock that hangs.
    private static func tryLock(with process: inout AdapterProcess) async throws {
        var request = AdapterRequest(.acquire)
        (request.lock, request.ttl) = (lockPrefix + RegisterWork.counter(1), lockTTL.milliseconds)
        do {
            request.lease = try await process.ask(request).lease
            (request.op, request.ttl) = (.release, nil)
            _ = try await process.ask(request)
        } catch let failure as AdapterReply.Failure {
            guard failure.kind == .invalid || failure.kind == .failed else { return }
            throw ChaosError("the adapter cannot \(request.op.rawValue) a lock even without faults (\(failure))")
        }
    }
}
