import HoldfastHistory
import HoldfastJobs
import HoldfastLocks
import HoldfastProcess
import HoldfastRedis
import HoldfastRuntime
import Logging

/// A worker process of a chaos run. It does its part of the work, writes a history, and executes orders at named
/// points.
package struct ChaosWorker: Sendable {
    /// The environment variable with the URLs of the lock nodes, separated by commas.
    package static let nodesVariable = "HOLDFAST_CHAOS_NODES"

    private let name: String
    private let number: Int
    private let directory: String
    private let nodes: [String]
    private let patience: Duration
    private let program: String

    /// - Parameters:
    ///   - program: The program whose `chaos program` command runs the programs of jobs.
    ///   - number: A different number for each worker of a run.
    ///   - directory: The directory of the run, with `worker.json`, `history` and `orders`.
    ///   - nodes: The URLs under which this worker reaches the lock nodes.
    ///   - patience: How long to wait for a majority of the nodes, because some may be down when the worker starts.
    package init(
        name: String, number: Int, directory: String, nodes: [String], program: String,
        patience: Duration = .seconds(60)
    ) {
        self.name = name
        self.number = number
        self.directory = directory
        self.nodes = nodes
        self.program = program
        self.patience = patience
    }

    /// Works until the calling task is cancelled. Running jobs are then given back.
    package func run() async throws {
        let settings = try WorkerSettings.load(from: directory)
        let runtime = runtime(settings.mutant)
        let history = try HistoryWriter(
            path: "\(directory)/history/\(name).jsonl", client: name, number: number, runtime: runtime)
        let log = Logger(label: "holdfast.chaos") { label in
            var handler = StreamLogHandler.standardError(label: label)
            handler.logLevel = .notice
            return handler
        }
        let store = try ChaosStore(url: settings.store, mutant: settings.mutant)
            .client(scripts: JobScripts.all, runtime: runtime)
        let locks = try await connect(settings, history, runtime, log)
        let seat = WorkerSeat(
            name: name, directory: directory, settings: settings,
            programLine: JobProgram.line(program, in: directory), store: store, locks: locks, history: history,
            runtime: runtime, log: log)
        try await withCleanUp({ await close(seat) }) { try await work(seat, beside: accomplice(seat)) }
    }

    private func runtime(_ mutant: Mutant?) -> ChaosRuntime {
        var runtime = ChaosRuntime(orders: ChaosOrders(directory: "\(directory)/orders"), process: name)
        // The files of killed workers go with the run's directory.
        runtime.liveness = mutant == .silenceCountsAsDeath ? HastyLiveness(in: directory) : LivenessFiles(in: directory)
        return runtime
    }

    /// The usual sockets, unless the run lacks a protection that is part of what is sent to the lock nodes.
    private func transport(_ mutant: Mutant?, label: String, _ runtime: any Runtime) -> any ByteTransport {
        switch mutant {
        case .naiveToken: MutatingTransport(ScriptMutation.naiveToken)
        case .countedOut: MutatingTransport(ScriptMutation.countedOut)
        case .lineOff: MutatingTransport(ScriptMutation.lineOff)
        case .versionOff: MutatingTransport(ScriptMutation.versionOff)
        case .claimOff: MutatingTransport(ScriptMutation.claimOff)
        case .restoreOff: MutatingTransport(ScriptMutation.restoreOff)
        case .releaseOnce: MutatingTransport(replacingLabel: label, runtime: runtime)
        default: NIOTransport()
        }
    }

    /// What a mutant does beside the work, until the task is cancelled.
    private func accomplice(_ seat: WorkerSeat) throws -> @Sendable () async -> Void {
        switch seat.settings.mutant {
        case .rejoinAtOnce where !nodes.isEmpty:
            let rash = try RashAdmission(nodes, runtime: seat.runtime)
            return { await rash.run() }
        case .twoStepClaim where seat.settings.workload == .jobs:
            let claim = try TwoStepClaim(JobWork.queue, seat.store, runtime: seat.runtime)
            return { await claim.run() }
        default: return {}
        }
    }

    private func work(_ seat: WorkerSeat, beside accomplice: @escaping @Sendable () async -> Void) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask(operation: accomplice)
            try await work(seat)
            group.cancelAll()
        }
    }

    private func close(_ seat: WorkerSeat) async {
        await seat.locks?.close()
        await seat.store.close()
    }

    private func work(_ seat: WorkerSeat) async throws {
        switch seat.settings.workload {
        case .agents: try await AgentWork(seat).run()
        case .counter, .election, .leader, .readers: try await RegisterWork(seat).run()
        case .races: try await RaceWork(seat).run()
        case .jobs: try await JobWork(seat).run()
        }
    }

    private func storeAsNode(_ settings: WorkerSettings) throws -> LockClusterConfiguration {
        var store: RedisConfiguration = try RedisConfiguration(url: settings.store)
        if settings.mutant == .barrierOff { store.replicas = 0 }
        var configuration: LockClusterConfiguration = LockClusterConfiguration(store: store)
        configuration.usualTTL = .milliseconds(settings.lockTTL)
        return configuration
    }

    private func connect(
        _ settings: WorkerSettings, _ history: HistoryWriter, _ runtime: any Runtime, _ log: Logger
    ) async throws -> LockCluster? {
        if nodes.isEmpty, settings.workload == .jobs { return nil }
        let recorder = LockRecorder(history: history)
        let thief = settings.mutant == .releaseWithoutCompare ? try BlindRelease(nodes, runtime: runtime) : nil
        var configuration =
            try nodes.isEmpty
            ? storeAsNode(settings) : NodeInventory.configuration(nodes, passwordFile: settings.passwordFile)
        // Both ways of asking, beside each other: they are promised to be as good.
        configuration.asks = number % 2 == 0 ? .all : .majority
        return try await LockCluster.connect(
            configuration, patience: patience,
            transport: transport(settings.mutant, label: configuration.label, runtime),
            runtime: runtime, logger: log,
            observe: { event in
                recorder.record(event)
                thief?.observe(event)
            })
    }
}

/// What a worker works with.
struct WorkerSeat: Sendable {
    let name: String
    /// The run's.
    let directory: String
    let settings: WorkerSettings
    /// The program of jobs that have one, as a command line.
    let programLine: String
    let store: RedisClient
    /// Nil: the scenario has no lock nodes.
    let locks: LockCluster?
    let history: HistoryWriter
    let runtime: any Runtime
    let log: Logger

    var lockTTL: Duration { .milliseconds(settings.lockTTL) }

    /// - Throws: ``ChaosError`` where the scenario has no lock nodes.
    func lockCluster() throws(ChaosError) -> LockCluster {
        guard let locks else { throw ChaosError("this workload needs lock nodes") }
        return locks
    }
}
