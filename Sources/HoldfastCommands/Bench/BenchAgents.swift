import ArgumentParser
import Foundation
import HoldfastAgents
import HoldfastCluster
import HoldfastJobs
import HoldfastLocks
import HoldfastMeasurement
import HoldfastRedis
import HoldfastRuntime

struct BenchAgents: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "agents", abstract: "Measure the cost of one step of a durable agent run.",
        discussion: """
            Starts a store on this machine and stops it at the end. The store syncs every write to disk unless --fsync \
            says otherwise. The model answers immediately and the tool does nothing, so only the cost of the run \
            itself is measured.

            Fields of --json: step_us is the time from one recorded answer to the next; early_us and late_us are its \
            mean over the first and the last 24 steps; round_trips_per_step counts the worker's requests; runs_per_s \
            is the throughput of short runs, 64 at once.

            Examples:
              holdfast bench agents
              holdfast bench agents --steps 1000 --fsync no --json
              holdfast bench agents --replicas 2 --nodes 3
            """)

    @Option(help: ArgumentHelp("The number of steps in the measured run, 50 to 1000.", valueName: "count"))
    var steps = 500

    @Option(help: "When the store syncs its writes to disk.")
    var fsync = AppendFsync.always

    @Option(help: ArgumentHelp("Give the store so many replicas, and wait for one at each write.", valueName: "count"))
    var replicas: Int = 0

    @Option(help: ArgumentHelp("Start so many lock nodes, on which each call leaves its mark.", valueName: "count"))
    var nodes: Int = 0

    @Flag(help: "Measure a graph with a node for the model and a node for the tool.")
    var graph = false

    @OptionGroup var output: OutputOptions

    func validate() throws {
        guard (50...1000).contains(steps) else { throw ValidationError("--steps must be 50 to 1000.") }
    }

    private struct Report: Codable {
        struct Spans: Codable {
            var p50: Double
            var p99: Double
        }

        var steps: Int
        var step_us: Spans
        var early_us: Double
        var late_us: Double
        var round_trips_per_step: Double
        var runs_per_s: Double
    }

    func run() async throws {
        let figures = try await withTemporaryCluster(nodes: nodes, replicas: replicas, storeFsync: fsync) { cluster in
            let store = try RedisConfiguration(url: cluster.storeURLs[0])
            var load = AgentLoad(steps: steps)
            load.isGraph = graph
            if nodes > 0 {
                let configuration: LockClusterConfiguration = try LockClusterConfiguration(urls: cluster.nodeURLs)
                _ = try await LockCluster.initialize(configuration)
                load.locks = try await LockCluster.connect(configuration)
            }
            let figures: AgentFigures = try await load.run {
                RedisClient(store, scripts: JobScripts.all + AgentRuns.scripts)
            }
            await load.locks?.close()
            return figures
        }
        func us(_ span: Duration?) -> Double { (Double(span?.nanoseconds ?? 0) / 100).rounded() / 10 }
        let report = Report(
            steps: steps, step_us: .init(p50: us(figures.step.percentile(50)), p99: us(figures.step.percentile(99))),
            early_us: us(figures.early), late_us: us(figures.late),
            round_trips_per_step: (figures.roundTripsPerStep * 100).rounded() / 100,
            runs_per_s: figures.runs.perSecond.rounded())
        if output.json { return try Output.standard.json(report) }
        var table = Table(["", "value"], right: [1])
        for (name, value) in [
            ("a step, p50", "\(report.step_us.p50) us"), ("a step, p99", "\(report.step_us.p99) us"),
            ("the first steps, mean", "\(report.early_us) us"), ("the last steps, mean", "\(report.late_us) us"),
            ("round trips per step", "\(report.round_trips_per_step)"),
            ("runs per second, 64 at once", "\(report.runs_per_s)"),
        ] { table.add([.init(name), .init(value)]) }
        for line in table.lines(Palette(for: .standard)) { try Output.standard.line(line) }
    }
}
