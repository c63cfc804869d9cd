import ArgumentParser
import HoldfastChaos
import HoldfastConnection
import HoldfastHistory
import HoldfastLocks
import HoldfastProcess
import HoldfastRedis
import HoldfastRuntime

struct VerifyCommand: AsyncParsableCommand, LockNodeStarter {
    static let configuration = CommandConfiguration(
        commandName: "verify", abstract: "Test an agent, an application, a lock library or your servers.",
        discussion: """
            First learns which commands each operation of the lock sends. Then it holds each command back, loses it, \
            or kills its client, while a rival asks for the lock. Then clients increment counters under locks, and \
            are killed, paused and cut off from a minority of the nodes at random. A violation is told in the \
            library's own commands. Servers that you name are checked first, and are not harmed.

            --adapter tests any lock library, on new servers or on yours: Redis without other data, PostgreSQL, or \
            servers with http:// URLs, such as etcd's. docs/verify/lock-libraries.md has adapters for four languages. \
            Without it, Holdfast's locks are tested on your nodes, or on new ones beside an embedded cluster.

            All lock names begin with holdfast-verify/. The counters are kept on a store that the run starts, or on \
            --store, and are deleted at the end.

            In --json, search has the points that got a fault, what is untested, the findings that are accepted, and \
            those of them that are gone. A violation has its name in finding, and its commands in operations.

            --failover tests the store instead. Jobs, runs and fenced writes go on while you fail it over or restart \
            it. Nothing that was acknowledged may be lost, and no effect may happen twice. All keys begin with \
            rq:verify- and are deleted at the end. Lock nodes are optional; they keep the witness's marks.

            'holdfast verify agent' crash-tests your own agent instead, in any language, and needs no servers. \
            'holdfast verify race' finds the races of an application that uses locks, and 'holdfast verify job' tells \
            whether a Python job is safe to repeat.

            Exit status: 0 every guarantee held, 1 a guarantee was violated, 2 there is no verdict: the result is \
            undecided, the nodes are not safe, the run failed or the command line is wrong, 69 the nodes do not answer.

            Examples:
              holdfast verify --adapter 'python adapter.py' --junit verify.xml
              holdfast verify --adapter 'ruby adapter.rb' --accept no-tokens
              holdfast verify --nodes redis://a,redis://b,redis://c --html verify.html
              holdfast verify --failover --seconds 120 \\
                --store 'redis+sentinel://a,b,c/main'
              holdfast verify --nodes rediss://a,rediss://b,rediss://c --tls-ca ca.pem
            """,
        subcommands: [VerifyAgent.self, VerifyAgentProcess.self, VerifyJob.self, VerifyRace.self, VerifyRaceHost.self])

    @Option(
        help: ArgumentHelp(
            "How long the clients run under random faults. The search gets as long for its optional scenes.",
            valueName: "seconds"))
    var seconds = SecondsArgument(20)

    @Option(help: ArgumentHelp("The number of client processes.", valueName: "count"))
    var clients = 4

    @Option(help: ArgumentHelp("The maximum number of increments per second, of all clients.", valueName: "count"))
    var rate = 100

    @Option(
        help: ArgumentHelp(
            "Inject only these faults. Default: all; with fewer than three nodes, all but ring.",
            valueName: "kind,kind,…"), completion: .list(Verification.Fault.allCases.map(\.rawValue)))
    var faults: FaultsArgument?

    @Option(
        help: ArgumentHelp(
            "Test another lock library: the command line of its adapter, or one of "
                + "\(InstalledAdapters.names.joined(separator: ", ")). Default: HOLDFAST_ADAPTER, which other users "
                + "of the machine cannot read.",
            valueName: "command"))
    var adapter: String?

    @Option(
        help: ArgumentHelp(
            "Pass in spite of these findings of the search. A lock without fencing tokens needs no-tokens.",
            valueName: "finding,…"), completion: .list(LockRule.allCases.map(\.rawValue)),
        transform: FindingsArgument.init)
    var accept: [FindingsArgument] = []

    @OptionGroup var common: VerifyOptions

    @Option(
        help: ArgumentHelp("Write the history to this file, one JSON event per line.", valueName: "file"),
        completion: .file())
    var history: String?

    @Flag(help: "Test the store while you fail it over.")
    var failover: Bool = false

    @Flag(help: "Continue even if the check of the nodes found errors.")
    var force = false

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        guard (5...3600).contains(seconds.count) else { throw ValidationError("--seconds must be 5 to 3600.") }
        guard (2...32).contains(clients) else { throw ValidationError("--clients must be 2 to 32.") }
        guard (1...10_000).contains(rate) else { throw ValidationError("--rate must be 1 to 10000.") }
        if failover, adapter != nil || faults != nil || !accept.isEmpty {
            throw ValidationError(
                "--failover injects no faults and tests no lock library: omit --faults, --accept and --adapter.")
        }
        if adapter?.isEmpty == true { throw ValidationError("--adapter needs a command line.") }
    }

    /// Whether an option was given that only the test of locks and stores has.
    var hasOptionsForLocks: Bool {
        let texts: [String?] = [adapter, history, connection.nodes, connection.store, connection.dir]
        return failover || force || faults != nil || !accept.isEmpty || texts.contains { $0 != nil }
            || (seconds.count, clients, rate) != (20, 4, 100)
    }

    var canStartNodes: Bool { !failover && (adapterLine != nil || connection.leadsToEmbeddedStore) }

    func run() async throws { try await judging(verify) }

    private func verify() async throws {
        try OutputFile.check([common.junit, common.html, history].compactMap(\.self))
        if failover { return try finish(try await verifyStore()) }
        let adapter: String? = try adapterLine.map(InstalledAdapters.command)
        let newNodes: NodeRequest? = try await newNodes(for: adapter)
        let urls = newNodes == nil ? try connection.nodeURLs() : []
        let areRedis: Bool = try newNodes == nil && (adapter == nil || !ForeignNode.areAll(urls))
        let nodes = areRedis ? try connection.nodeConfigurations() : []
        let store = try connection.storeURL().map { _ in try connection.storeConfiguration() }
        let servers = nodes + (store.map { [$0] } ?? [])
        if faults?.kinds.contains(.ring) == true, newNodes?.count ?? urls.count < 3 {
            throw CommandFailure("the fault 'ring' needs at least three lock nodes", code: .usage)
        }
        let transport = try connection.transport(to: servers)
        let examination = NodeExamination(nodes: nodes, transport: transport, force: force)
        var options = Verification.Options(nodes: urls, program: try OwnProgram.path())
        var summary: String = newNodes.map { "starting \($0)" } ?? "\(urls.count.counted("server")), not checked"
        if areRedis {
            (summary, options.areNodesWhole) =
                try await adapter == nil ? examination.asLockCluster() : examination.asServers()
        }
        let place = if let store { try await examination.ofStore(store) } else { "" }
        try output.remark("\(summary)\(place); \(clients) clients, \(seconds.count) s")
        options.newNodes = newNodes
        options.store = connection.storeURL()
        // The clients get only URLs, so the passwords must stay valid until the end.
        for (index, node) in nodes.enumerated() {
            if let source = node.passwordSource { options.nodes[index] = try await source.inserted(into: urls[index]) }
        }
        if let source = store?.passwordSource, let url = options.store {
            options.store = try await source.inserted(into: url)
        }
        options.clients = clients
        options.seconds = seconds.count
        options.rate = rate
        options.seed = common.seed
        options.adapter = adapter
        options.acceptsPartial = common.partial.acceptPartial
        options.accepted = accept.flatMap(\.names)
        if let faults { options.faults = faults.kinds }
        options.tls = try connection.tls.provider(for: servers)
        try finish(try await hold(options), namesNodes: newNodes == nil)
    }

    /// The servers to start; nil if the user has some. Without an adapter the user's nodes are what is tested, so new
    /// ones take their place only in a project that is known to have none.
    private func newNodes(for adapter: String?) async throws -> NodeRequest? {
        guard canStartNodes, !connection.namesUsableNodes else { return nil }
        guard let adapter else {
            try output.remark("the embedded cluster has no lock nodes, so this tests new ones; name yours with --nodes")
            return .standard
        }
        if let request = try await NodeRequest.of(adapter) { return request }
        return (try? connection.nodeURLs()) == nil ? .standard : nil
    }

    private func verifyStore() async throws -> ChaosRun.Outcome {
        let store: RedisConfiguration = try connection.storeConfiguration()
        let nodes: [RedisConfiguration]? = try connection.knownServers().nodes
        let transport: NIOTransport = try connection.transport(to: (nodes ?? []) + [store])
        let diagnosis: StoreDiagnosis = await StoreDiagnosis.examine(store, transport: transport)
        if let failure = diagnosis.failure {
            throw CommandFailure("the store \(store) does not answer: \(failure)", code: .unavailable)
        }
        if let error = diagnosis.problems.first(where: \.isError), !force {
            throw CommandFailure("the store \(store): \(error.what). Nothing was written; --force continues anyway")
        }
        var verification: StoreVerification = StoreVerification(store, transport: transport)
        (verification.seconds, verification.rate) = (seconds.count, rate)
        if let nodes {
            verification.locks = try await LockCluster.connect(
                LockClusterConfiguration(nodes: nodes), transport: transport)
        }
        return try await withCleanUp({ await verification.locks?.close() }) {
            try output.remark("With this store \(diagnosis.promise.sentence).")
            let target: String = store.partition == nil ? "\(diagnosis.server)" : "a shard that has a partition"
            try output.remark("Fail \(target) over within the next \(seconds.count) s.")
            return try await verification.run { [output] in try? output.remark("\($0) has taken over.") }
        }
    }

    private func hold(_ options: Verification.Options) async throws -> ChaosRun.Outcome {
        let view = ChaosView(isShown: !output.json && !output.quiet, seconds: seconds.count)
        let outcome: ChaosRun.Outcome
        do { outcome = try await Verification(options) { view.show($0) }.run() } catch {
            try view.clear()
            throw error
        }
        try view.clear()
        return outcome
    }

    private func finish(_ outcome: ChaosRun.Outcome, namesNodes: Bool = true) throws {
        let files: [(path: String?, text: () throws -> String)] = [
            (common.junit, { outcome.junit }),
            (common.html, { outcome.page(command: repetition(namesNodes: namesNodes)) }),
            (history, { try outcome.history.text() }),
        ]
        try conclude(outcome.result.conclusion, files: files) {
            if output.json { return try Output.standard.json(outcome.result) }
            try ChaosTable.write(outcome.result, quiet: output.quiet)
            let conclusion = outcome.result.conclusion
            guard !output.quiet, conclusion.verdict != .invalid, conclusion.checklist.rest != nil else { return }
            let sentence = conclusion.verdict == .valid ? "Every guarantee held." : "There is no verdict."
            try Output.standard.line(conclusion.headline(sentence).visible)
        }
    }

    private var adapterLine: String? {
        adapter ?? Environment.variable(AdapterClient.adapterVariable).flatMap { $0.isEmpty ? nil : $0 }
    }

    /// The command that repeats this run, for a page that may be shown to others: without the servers' URLs and the
    /// adapter's command line, which may hold passwords.
    func repetition(namesNodes: Bool) -> String {
        if failover {
            return "holdfast verify --failover --store \"$HOLDFAST_STORE\" --seconds \(seconds.count) --rate \(rate)"
        }
        var words = ["holdfast verify"]
        if adapterLine != nil { words.append("--adapter \"$HOLDFAST_ADAPTER\"") }
        if namesNodes { words.append("--nodes \"$HOLDFAST_NODES\"") }
        if connection.storeURL() != nil { words.append("--store \"$HOLDFAST_STORE\"") }
        words.append("--seconds \(seconds.count) --clients \(clients) --rate \(rate) --seed \(common.seed)")
        if let faults { words.append("--faults \(faults.kinds.map(\.rawValue).joined(separator: ","))") }
        if !accept.isEmpty {
            words.append("--accept \(accept.flatMap(\.names).map(\.description).joined(separator: ","))")
        }
        if common.partial.acceptPartial { words.append("--accept-partial") }
        if force { words.append("--force") }
        return words.joined(separator: " ")
    }

}
