import Foundation
import HoldfastCluster
import HoldfastHistory
import HoldfastProcess
import HoldfastRuntime
import Synchronization

/// A scenario on a running cluster.
final class ChaosStage: Sendable {
    private static let longestCover: Duration = .seconds(3600)

    let driver: any WorkloadDriver
    let tools: FaultTools
    private let scenario: Scenario
    private let options: ChaosOptions
    private let directory: String
    private let ground: Ground
    private let history: HistoryWriter
    private let holders: Holders
    private let runtime: any Runtime
    private let watch: @Sendable (ChaosSnapshot) -> Void
    private let phase = Mutex(ChaosSnapshot.Phase.starting)
    private let isCovering = Mutex(false)

    init(
        scenario: Scenario, options: ChaosOptions, directory: String, ground: Ground, tools: FaultTools,
        driver: any WorkloadDriver, history: HistoryWriter, runtime: any Runtime,
        watch: @escaping @Sendable (ChaosSnapshot) -> Void
    ) {
        self.scenario = scenario
        self.options = options
        self.directory = directory
        self.ground = ground
        self.tools = tools
        self.driver = driver
        self.history = history
        self.runtime = runtime
        self.watch = watch
        holders = Holders(directory: "\(directory)/history")
    }

    func play() async throws -> ChaosRun.Outcome {
        try await driver.prepare()
        let fleet = Fleet(
            size: scenario.topology.workers, runtime: runtime, mayEnd: mayEnd,
            afterEnd: { [tools] in tools.aimer?.orders.abandonClaims(of: $0) },
            afterCrash: { self.history.noteCrash(of: $0, $1, log: self.logPath($0)) }, command: workerCommand)
        let injector = Injector(
            FaultPlan(scenario, seed: options.seed), of: scenario, seed: options.seed, fleet: fleet, ground: ground,
            tools: tools, strangers: strangers, orders: ChaosOrders(directory: "\(directory)/orders"), history: history,
            runtime: runtime, holders: holders)
        let end = try await withThrowingTaskGroup(of: End?.self) { group in
            group.addTask {
                try await fleet.run()
                return nil
            }
            group.addTask {
                try await self.watch(fleet, injector)
                return nil
            }
            group.addTask { try await self.work(fleet, injector) }
            // The fleet ends only when it is stopped: whoever ends before by an error ends all.
            while let part = try await group.next() {
                if let end = part {
                    group.cancelAll()
                    return end
                }
            }
            throw ChaosError("the run was cancelled")
        }
        phase.withLock { $0 = .judging }
        try await driver.testify()
        var reader = HistoryReader(directory: "\(directory)/history")
        let history = try History(try reader.next())
        let result = ChaosResult(
            scenario, options, history, faults: injector.tallies, isDrained: end.isDrained,
            progress: try await driver.progress(), workersStarted: fleet.started, workersStuck: end.stuck,
            aims: injector.aims)
        return ChaosRun.Outcome(result: result, history: history)
    }

    /// How the work ended.
    private struct End: Sendable {
        /// All that was asked for was done in time.
        var isDrained: Bool
        /// Workers that did not end when they were asked to.
        var stuck: [String]
    }

    private func work(_ fleet: Fleet, _ injector: Injector) async throws -> End {
        try await waitForStart(of: fleet)
        phase.withLock { $0 = .running }
        async let faults: Void = injector.run()
        try await driver.produce(until: runtime.now.advanced(by: .seconds(scenario.budget.seconds)))
        // A failover shows little without load, and a user's workers come to no point without it.
        while scenario.strikesStore || scenario.application != nil, !injector.isDone {
            try await driver.produce(until: runtime.now.advanced(by: .milliseconds(500)))
        }
        await faults
        let bound = runtime.now.advanced(by: options.acceptsPartial ? scenario.budget.coverage : Self.longestCover)
        var isDrained: Bool
        // The last jobs may show a place that none has come to before.
        repeat {
            let began = runtime.now
            if !injector.openAims.isEmpty { try await cover(with: injector, until: bound) }
            // The further faults have held the workers up, so they get as much time more for their backlog.
            let patience = scenario.budget.drain + began.duration(to: runtime.now)
            phase.withLock { $0 = .draining }
            if scenario.guarantees.contains(.liveness) || scenario.workload.kind == .leader { try await recover() }
            isDrained = try await drain(within: patience)
        } while isDrained && !injector.openAims.isEmpty
        return End(isDrained: isDrained, stuck: await fleet.stop(grace: .seconds(12)))
    }

    /// Keeps the load going while further faults test the places that the plan has left out.
    private func cover(with injector: Injector, until deadline: Instant) async throws {
        phase.withLock { $0 = .running }
        isCovering.withLock { $0 = true }
        async let faults: Void = {
            await injector.cover(until: deadline)
            isCovering.withLock { $0 = false }
        }()
        while isCovering.withLock({ $0 }) {
            try await driver.produce(until: runtime.now.advanced(by: .milliseconds(200)))
        }
        await faults
    }

    /// On a busy machine the first faults would be over before any worker runs. A worker creates its history when it
    /// is ready. Workers without Holdfast have none, and are ready when they have connected to the store.
    private func waitForStart(of fleet: Fleet) async throws {
        let deadline: Instant = runtime.now.advanced(by: .seconds(scenario.application == nil ? 120 : 20))
        while runtime.now < deadline {
            let started: Int = fleet.members.count { hasStarted($0.name) }
            // A user's worker with a mistake in its settings ends a moment after it has connected.
            let workers: Int = scenario.topology.workers
            if started == 0 ? await driver.isStoreUsed(by: workers) : started >= workers {
                return try await runtime.sleep(for: scenario.application == nil ? .zero : .milliseconds(500))
            }
            try await runtime.sleep(for: .milliseconds(20))
        }
    }

    private func hasStarted(_ worker: String) -> Bool {
        FileManager.default.fileExists(atPath: "\(directory)/history/\(worker).jsonl")
    }

    /// A fault may end a user's worker. One that ends while the run starts has a mistake.
    @Sendable private func mayEnd() -> Bool {
        scenario.application != nil && phase.withLock { $0 != .starting }
    }

    /// Leaves the workers the time in which locks must be granted again, and not much more.
    private func recover() async throws {
        let healed = runtime.now
        let deadline = healed.advanced(by: scenario.budget.recovery + .seconds(1))
        let hasLeaders = scenario.workload.kind == .leader
        while runtime.now < deadline, try !holders.areAllGranted(since: healed, orRenewed: hasLeaders) {
            try await runtime.sleep(for: .milliseconds(50))
        }
    }

    private func drain(within patience: Duration) async throws -> Bool {
        let deadline = runtime.now.advanced(by: patience)
        while runtime.now < deadline {
            if try await runtime.untilAnswered(driver.isDone) { return true }
            try await runtime.sleep(for: .milliseconds(50))
        }
        return false
    }

    private func watch(_ fleet: Fleet, _ injector: Injector) async throws {
        let start = runtime.now
        while true {
            var snapshot = ChaosSnapshot()
            snapshot.phase = phase.withLock { $0 }
            snapshot.servers = .init(nodes: ground.nodeURLs, store: ground.store)
            snapshot.elapsed = start.duration(to: runtime.now)
            let progress = try await runtime.untilAnswered(driver.progress)
            (snapshot.asked, snapshot.applied, snapshot.waiting) =
                (progress.asked, progress.applied, progress.waiting)
            snapshot.workers = fleet.members.map(\.name)
            for node in ground.members { snapshot.nodes[node.name] = node.pid != nil }
            snapshot.holders = try holders.current()
            snapshot.faults = injector.tallies
            snapshot.latestFault = injector.latest
            if let log = tools.aimer?.log {
                snapshot.openPlaces = injector.aims.flatMap { $0.openPlaces(in: log) }.count
            }
            watch(snapshot)
            do { try await runtime.sleep(for: .milliseconds(200)) } catch { return }
        }
    }

    @Sendable private func workerCommand(_ name: String, _ number: Int, _ place: Int) -> Command {
        let nodes = options.nodeURLs(linked: tools.links?.urls(for: place) ?? tools.listed(ground.nodeURLs))
        let link = tools.storeLinks?.urls(for: place).first
        guard let application = scenario.application else {
            return workerCommand(name, number, nodes: nodes, storeLink: link)
        }
        return application.command(
            application.worker, as: name, run: directory, nodes: nodes, store: link ?? ground.store, seed: options.seed,
            adding: tools.aimer?.orders.workerVariables ?? [:])
    }

    private var strangers: Strangers {
        Strangers(
            command: { self.workerCommand($0, $1, nodes: $2, patience: .seconds(1)) }, log: { self.logPath($0) })
    }

    private func logPath(_ name: String) -> String { "\(directory)/logs/\(name).log" }

    /// - Parameter patience: How long the worker waits for its lock nodes; nil is as long as a run may need.
    private func workerCommand(
        _ name: String, _ number: Int, nodes: [String], storeLink: String? = nil, patience: Duration? = nil
    ) -> Command {
        var command = Command(
            options.program,
            options.workerArguments + ["--name", name, "--number", "\(number)", "--directory", directory]
                + (patience.map { ["--patience", "\($0.milliseconds)"] } ?? []))
        // Not among the arguments, which everybody on the machine can read: URLs and command lines may hold passwords.
        var variables = [ChaosWorker.nodesVariable: nodes.joined(separator: ",")]
        variables[WorkerSettings.storeLinkVariable] = storeLink
        if let adapter = options.adapter { variables[AdapterProcess.variable] = adapter }
        command.environment = .inheritAnd(variables)
        command.output = .file(logPath(name))
        command.error = .file(logPath(name))
        // Control-C is for the run, which then stops its workers in order.
        command.grouping = .ownGroup
        return command
    }
}
