public import ArgumentParser
import HoldfastConnection
public import HoldfastLocks
package import HoldfastMeasurement

struct BenchLocks: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "locks", abstract: "Measure how fast clients acquire and release locks.",
        discussion: """
            Without --nodes, the command starts five lock nodes on this machine and stops them at the end. With \
            --nodes it uses yours, which must be initialised as a cluster. It takes only the locks bench/shared and \
            bench/0, bench/1, …; a counter for each of these names stays on the nodes.

            Each client repeats one cycle: acquire a lock, keep it for --hold, release it. Servers on this machine \
            share its processors with the clients, so compare runs on one machine, not absolute numbers.

            With several --adapter options the libraries take turns on the same servers, each through its adapter. \
            --nodes may then list servers of several kinds, and each library gets those that it needs.

            With --html or several adapters, and without --clients, --processes or --rate, it measures several numbers \
            of clients, and then 8 processes that compete for one lock. docs/reference/benchmarks.md explains the \
            comparisons.

            Fields of --json: cycles_per_s, cycles_by_client and smallest_share are throughput and fairness; \
            acquire_us and cycle_us are the times until the lock is held and released; hand_over_us is the time \
            between two holders; round_trips_per_acquire counts rounds of messages, and fast_path_share the locks that \
            needed one; writes_per_cycle and cpu_us_per_cycle are the clients' socket writes and CPU time. With an \
            adapter, adapter_request_us is the cost of one request to it, and overlaps counts how often two clients \
            held one lock.

            Exit status: 0 measured, 1 a missed rate or threshold, worse than the baseline, or two clients held one \
            lock, 2 the comparison cannot tell or an adapter failed, 69 no majority of the lock nodes answers, 75 a \
            client did not get its lock, 130 interrupted.

            Examples:
              holdfast bench locks --adapter redis-py --adapter pottery \\
                --adapter holdfast --fault kill:1 --html l.html
              holdfast bench locks --adapter 'python new.py' \\
                --baseline-adapter 'python old.py'
              holdfast bench locks --html locks.html
              holdfast bench locks --clients 1,8,64 --delay 1ms
              holdfast bench locks --processes 8 --names shared --hold 5ms
              holdfast bench locks --rate 2000 --clients 16 --fault pause:3 \\
                --html fault.html
              holdfast bench locks --rate 500 --clients 16 --threshold 'p99<20ms' \\
                --junit bench.xml
              holdfast bench locks --rounds 9 --json > old.json
              holdfast bench locks --baseline old.json
              holdfast bench locks --nodes redis://a,redis://b,redis://c --clients 16
            """)

    @Option(
        help: ArgumentHelp("The number of clients, 1 to 10000, or several numbers to compare.", valueName: "count,…"))
    var clients: CountList = CountList(default: 1)

    @Option(
        help: ArgumentHelp(
            "Spread the clients over so many processes, 1 to 64. Without --clients each has one.", valueName: "count"))
    var processes: Int = 1

    @Option(
        help: ArgumentHelp(
            "Begin so many cycles a second, also while servers stall, and count latencies from when a cycle was due. "
                + "Default: each client begins a cycle when its last one has ended.", valueName: "count"))
    var rate: Int?

    @Option(
        help: ArgumentHelp(
            "Kill or pause nodes for the middle third of the time: a minority, or as many as in pause:3. Your own "
                + "nodes stay untouched: the fault happens in a proxy.",
            valueName: "kill|pause[:count]"), completion: .list(["kill", "pause"]))
    var fault: BenchFaultArgument?

    @Option(
        help: ArgumentHelp(
            "Measure a lock library through its adapter: a command line as for 'holdfast verify', or one of "
                + "\(InstalledAdapters.names.joined(separator: ", ")). Repeat the option to compare up to 8.",
            valueName: "command"))
    var adapter: [String] = []

    @Option(
        help: ArgumentHelp(
            "Measure this adapter in turns with the others, and judge them against it. Use it to compare two builds.",
            valueName: "command"))
    var baselineAdapter: String?

    @Option(help: "Whether each client locks a name of its own, or all clients lock the same name.")
    var names = LockLoad.Names.own

    @Option(help: ArgumentHelp("The duration of the measurement, 0.1 to 3600.", valueName: "seconds"))
    var seconds = 5.0

    @Option(help: "Where the clients run: on the connections' event loop, or on the global pool as in applications.")
    var executor = LockLoad.Place.pool

    @Option(
        help: """
            Which nodes a client asks for a lock: a majority first and the others only if needed, or all nodes at \
            once.
            """)
    var ask = LockClusterConfiguration.Asking.majority

    @Option(help: ArgumentHelp("How long each client keeps its lock; less than half of --ttl.", valueName: "time"))
    var hold = SpanArgument(.zero)

    @Option(help: ArgumentHelp("The TTL of the leases.", valueName: "time"))
    var ttl = SpanArgument(.seconds(10))

    @Option(
        help: """
            The durability of the nodes that the command starts: 'always' syncs every write to disk, 'never' leaves \
            syncing to the kernel, 'off' writes no file. Default: never.
            """)
    var fsync: NodeFsync?

    @Option(help: NodeDelays.help) var nodeDelay: NodeDelays?

    @OptionGroup var common: BenchOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    /// The adapters in the order of the report. Without any, Holdfast's locks run in this process.
    var adapters: [String] {
        guard let baselineAdapter else { return adapter }
        return (adapter.isEmpty ? [InstalledAdapters.own] : adapter) + [baselineAdapter]
    }

    func validate() throws {
        try clients.validate("--clients", 1...(adapters.isEmpty ? 10_000 : 64))
        guard (1...64).contains(processes) else { throw ValidationError("--processes must be 1 to 64.") }
        if clients.isGiven, clients.counts[0] < processes {
            throw ValidationError("--clients counts the clients of all processes, so it must be at least --processes.")
        }
        guard (1...1_000_000).contains(rate ?? 1) else { throw ValidationError("--rate must be 1 to 1000000.") }
        guard (0.1...3600).contains(seconds) else { throw ValidationError("--seconds must be 0.1 to 3600.") }
        guard hold.duration < ttl.duration / 2 else {
            throw ValidationError("--hold must be less than half of --ttl: the benchmark does not renew leases.")
        }
        if fsync != nil, connection.namesUsableNodes {
            throw ValidationError("--fsync is only for nodes that the benchmark starts; leave it out with your own.")
        }
        if adapters.contains("") { throw ValidationError("--adapter needs a command line.") }
        guard adapters.count <= 8 else { throw ValidationError("At most 8 adapters can take turns.") }
        if baselineAdapter != nil, common.baseline != nil {
            throw ValidationError("Give either --baseline or --baseline-adapter.")
        }
        if !adapters.isEmpty, processes > 1 || ask != .majority || executor != .pool {
            throw ValidationError(
                "With --adapter each client is a process of that library: leave out --processes, --ask and --executor.")
        }
        try nodeDelay?.validate()
        if let fault { try validate(fault) }
    }

    private func validate(_ fault: BenchFaultArgument) throws {
        guard fault.kind != .failover else {
            throw ValidationError("Lock nodes never fail over: use --fault kill, or 'bench jobs --fault failover'.")
        }
        guard fault.count ?? 1 >= 1, connection.namesUsableNodes || fault.count ?? 1 <= Self.ownNodes else {
            throw ValidationError("--fault strikes at least one node, and at most all.")
        }
        if strikesProcesses, fault.kind == .kill, fault.count ?? 1 > Self.ownNodes / 2 {
            throw ValidationError(
                "--fault kills at most 2 nodes, because restarted ones may not vote at once. Pause more instead."
            )
        }
    }
}

extension LockLoad.Names: ExpressibleByArgument {}
extension LockLoad.Place: ExpressibleByArgument {}
extension LockClusterConfiguration.Asking: ExpressibleByArgument {}
extension NodeFsync: ExpressibleByArgument {}
