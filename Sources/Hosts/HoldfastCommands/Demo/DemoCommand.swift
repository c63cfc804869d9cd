import ArgumentParser
import Foundation
import HoldfastChaos
import HoldfastGateway
import HoldfastLocks
import HoldfastRedis
import HoldfastRuntime

struct DemoCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "demo", abstract: "Kill workers and servers while agents move credits, then audit the ledger.",
        discussion: """
            Starts lock nodes, a store with replicas, and worker processes on this machine. Agents move credits \
            between the accounts of a ledger; each transfer holds the locks of both accounts. Meanwhile workers are \
            killed, or paused until after their leases end, and lock nodes and the store's primary are killed and \
            restarted. At the end the command replays the ledger's journal and compares the balances.

            Before that, ten agents race to add to one balance: once with only a lock, which loses updates, and once \
            with declared reads and writes.

            With --unsafe the ledger ignores fencing tokens. The same faults then lose updates, and the audit finds \
            them.

            With --serve you can watch the runs, the locks and the faults in a browser, also after the end, until you \
            press Control-C.

            Exit status: 0 every guarantee held and the planned faults really happened, else 1.

            Examples:
              holdfast demo --seconds 20 --seed 1
              holdfast demo --seconds 120 --serve
              holdfast demo --seconds 20 --seed 1 --unsafe
              holdfast demo --workers 12 --fault-rate 2 --dir ./run --json
            """)

    @Option(help: ArgumentHelp("The number of lock nodes.", valueName: "count"))
    var nodes = 5

    @Option(help: ArgumentHelp("The number of worker processes.", valueName: "count"))
    var workers = 6

    @Option(help: ArgumentHelp("How long to request transfers and inject faults.", valueName: "seconds"))
    var seconds = SecondsArgument(20)

    @Option(help: ArgumentHelp("The seed of the random transfers and faults.", valueName: "number"))
    var seed: UInt64 = 1

    @Option(
        help: ArgumentHelp(
            "How many faults to inject: 1 plans 7 kills, 5 pauses, 4 node kills and a failover in 20 s; "
                + "0 plans none.",
            valueName: "factor"))
    var faultRate = 1.0

    @Flag(help: "Switch off the ledger's fencing to see lost updates.")
    var unsafe = false

    @Option(
        help: ArgumentHelp("Keep logs, histories and data in this new directory.", valueName: "dir"),
        completion: .directory)
    var dir: String?

    @Flag(help: "Show the runs and the locks in a browser.")
    var serve = false

    @Option(help: "With --serve: the port on this machine. 0 takes a free one.")
    var port: UInt16 = 7700

    @OptionGroup var output: OutputOptions

    func run() async throws {
        var configuration = DemoConfiguration(program: try OwnProgram.path())
        configuration.nodes = nodes
        configuration.workers = workers
        configuration.seconds = seconds.count
        configuration.seed = seed
        configuration.faultRate = faultRate
        configuration.unsafe = unsafe
        configuration.directory = dir.map { URL(fileURLWithPath: $0).standardizedFileURL.path }
        let view = ChaosView(isShown: !output.json && !output.quiet, seconds: seconds.count)
        try output.remark(configuration.summary)
        let verdict: DemoVerdict
        do {
            verdict = try await serve ? playWithPages(configuration, view) : play(configuration, view)
        } catch {
            try view.clear()
            throw error
        }
        if !verdict.holds { throw ArgumentParser.ExitCode(1) }
    }

    private func play(_ configuration: DemoConfiguration, _ view: ChaosView) async throws -> DemoVerdict {
        let verdict = try await Demo(configuration) { view.show($0) }.run()
        try tell(verdict, view)
        return verdict
    }

    private func tell(_ verdict: DemoVerdict, _ view: ChaosView) throws {
        try view.clear()
        if output.json {
            try Output.standard.json(DemoReport(verdict, seed: seed, unsafe: unsafe))
        } else {
            try verdict.write(to: .standard, quiet: output.quiet)
        }
    }

    private func playWithPages(_ configuration: DemoConfiguration, _ view: ChaosView) async throws -> DemoVerdict {
        let (found, servers) = AsyncStream<ChaosSnapshot.Servers>.makeStream(bufferingPolicy: .bufferingNewest(1))
        var demo = Demo(configuration) { snapshot in
            view.show(snapshot)
            if let place = snapshot.servers { servers.yield(place) }
        }
        demo.beforeEnd = { verdict in
            try? tell(verdict, view)
            let stop = WakeUp()
            Interruption.current?.handle { _ in stop.signal() }
            try? output.remark("The pages stay until you press Control-C.")
            await stop.wait()
        }
        return try await withThrowingTaskGroup(of: DemoVerdict?.self) { [demo] group in
            group.addTask { try await demo.run() }
            group.addTask {
                for await place in found {
                    try await present(place, view)
                    break
                }
                return nil
            }
            defer { group.cancelAll() }
            while let ended = try await group.next() { if let verdict = ended { return verdict } }
            throw CancellationError()
        }
    }

    /// Serves the pages until the task is cancelled.
    private func present(_ place: ChaosSnapshot.Servers, _ view: ChaosView) async throws {
        var configuration = GatewayConfiguration()
        configuration.port = Int(port)
        let nodes = try LockClusterConfiguration(urls: place.nodes)
        try await ServeServers.use(try RedisConfiguration(url: place.store), nodes, NIOTransport()) {
            [configuration] store, locks, _ in
            let gateway = try Gateway(configuration, store: store, locks: locks)
            do {
                try await gateway.run { view.announce(configuration.link(port: $0)) }
            } catch {
                throw CommandFailure("cannot serve on port \(port): \(error)", code: .unavailable)
            }
        }
    }
}

extension ChaosError: ExplainedFailure {
    var exitCode: ExitCode { isUsage ? .usage : .failed }
}
