import ArgumentParser
import HoldfastAgents
import HoldfastConnection
import HoldfastLocks
import HoldfastProcess
import HoldfastRedis
import HoldfastRuntime

struct ClusterDoctor: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor",
        abstract: "Check whether lock nodes and the store work and are safe, and say what to do.",
        discussion: """
            Reads the settings, the clock, the stored state and the keys of every lock node, and checks each node and \
            the cluster as a whole. The command changes nothing. It also works if nodes are down, hang or are no Redis \
            servers. Each finding says what is wrong, why it matters and what to do, with the command to run if there \
            is one.

            It also checks the store's replicas, Sentinels, disk and memory, and says what this set-up promises. With \
            --store and without lock nodes it checks only the store, and says what lock nodes would add. On a Redis \
            Cluster it finds partitions whose move has stopped, and jobs that say 'queued' and are in no queue. It \
            also finds outboxes whose relay is missing or behind, and an archive that is away, is behind the store or \
            ahead of it, or has a backlog.

            It says whether another lock node may go down now: enough nodes must vote, and each lease must be on more \
            than a quorum of them. Use --wait between the steps of a rolling restart.

            Exit status: 0 no problems, 1 warnings or errors (with --fail-on error: only errors) or the wait was in \
            vain, 69 fewer than a majority of the nodes answer, or the store or its archive does not.

            Examples:
              holdfast cluster doctor
              holdfast cluster doctor --nodes redis://a,redis://b,redis://c --all
              holdfast cluster doctor --store 'redis+sentinel://a,b,c/main'
              holdfast cluster doctor --wait 3m && ssh node-b reboot
              holdfast cluster doctor --json --fail-on error
            """)

    @OptionGroup var options: DoctorOptions

    func run() async throws { try await options.run() }
}

/// The options and the work of that command, which `holdfast doctor` shares.
struct DoctorOptions: ParsableArguments {
    enum Threshold: String, ExpressibleByArgument, CaseIterable { case warning, error }

    @Option(help: ArgumentHelp("The lowest severity that leads to exit status 1.", valueName: "severity"))
    var failOn = Threshold.warning

    @Flag(help: "Also show the checks that passed.")
    var all = false

    @Option(
        help: ArgumentHelp(
            "Wait up to this long until another lock node may go down, and fail otherwise. While it waits, the command "
                + "admits restarted nodes, as every client does.", valueName: "time"))
    var wait: SpanArgument?

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let (nodes, store): ([RedisConfiguration]?, RedisConfiguration?) = try connection.knownServers()
        let transport: NIOTransport = try connection.transport(to: (nodes ?? []) + (store.map { [$0] } ?? []))
        var ofNodes: Diagnosis?
        var ofStore: StoreDiagnosis?
        var maintenance: MaintenanceCheck?
        if let nodes {
            let configuration = try LockClusterConfiguration(nodes: nodes).withGivenTimeout()
            if let wait { try output.remark("Waiting up to \(wait.duration.brief) until another node may go down.") }
            maintenance = try await MaintenanceCheck.run(
                configuration, wait: wait?.duration ?? .zero, transport: transport, runtime: LiveRuntime())
            ofNodes = try await LockCluster.diagnose(configuration, transport: transport)
        } else if wait != nil {
            throw CommandFailure("--wait is about lock nodes: name them with --nodes", code: .usage)
        }
        var gaps: (jobs: String?, runs: String?) = (nil, nil)
        var archive: ArchiveStatus?
        var advice: [String] = []
        if var store {
            ofStore = await StoreDiagnosis.examine(store, transport: transport)
            // The doctor waits neither for replicas nor for a failover.
            (store.replicas, store.failoverTimeout) = (0, .zero)
            if !store.isConnectTimeoutSet { store.connectTimeout = .seconds(2) }
            let client = RedisClient(store, transport: transport)
            await ofStore?.examineFormat(of: client)
            gaps.jobs = await ofStore?.examineJobs(in: client)
            gaps.runs = await ofStore?.examineRuns(in: client)
            archive = await ofStore?.examineArchive(of: client)
            advice = await ofStore?.examineLocks(of: client, nodes: ofNodes) ?? []
            await client.close(grace: .zero)
        }
        try show(
            ofNodes, ofStore, maintenance, advice: advice, archive: archive?.failure == nil ? archive : nil,
            suffix: connection.repeated(hasSecrets: (nodes ?? []).contains { $0.password != nil }))
        if let gap = gaps.jobs { try Output.error.line("Not all jobs were checked: \(gap.visible)") }
        if let gap = gaps.runs { try Output.error.line("Not all runs were checked: \(gap.visible)") }
        if let ofNodes, ofNodes.reachable < ofNodes.majority {
            throw CommandFailure(
                "\(ofNodes.reachable) of \(ofNodes.nodes.count) lock nodes answer; "
                    + "a majority (\(ofNodes.majority)) is needed",
                code: .unavailable)
        }
        if let failure = ofStore?.failure {
            throw CommandFailure("the store does not answer: \(failure)", code: .unavailable)
        }
        if let failure = archive?.failure, failure.isPassing { throw failure }
        if wait != nil, let obstacle = maintenance?.obstacle {
            throw CommandFailure("no node may go down: \(obstacle)")
        }
        let problems: [StoreDiagnosis.Problem] = ofStore?.problems ?? []
        let errors: Int = (ofNodes?.count(.error) ?? 0) + problems.count(where: \.isError)
        let warnings: Int = (ofNodes?.count(.warning) ?? 0) + problems.count { !$0.isError }
        if errors > 0 || warnings > 0 && failOn == .warning {
            throw CommandFailure("\(errors.counted("error")), \(warnings.counted("warning"))")
        }
    }

    private func show(
        _ nodes: Diagnosis?, _ store: StoreDiagnosis?, _ maintenance: MaintenanceCheck?, advice: [String],
        archive: ArchiveStatus?, suffix: String
    ) throws {
        if output.json {
            if let nodes {
                return try Output.standard.json(
                    DiagnosisReport(nodes, store: store, maintenance: maintenance, suffix: suffix))
            }
            return try Output.standard.json(
                store.map { StoreReport($0, locks: advice.joined(separator: " ")) })
        }
        let palette: Palette = Palette(for: .standard)
        let parts: [[String]?] = [
            output.quiet || BuildMode.isOptimised ? nil : [BuildMode.unoptimisedNote],
            output.quiet ? nil : maintenance.map { [$0.sentence] },
            nodes.map { DiagnosisText($0, suffix: suffix, showsAll: all, isBrief: output.quiet).lines(palette) },
            output.quiet ? nil : store?.summary(palette), output.quiet ? nil : advice,
            output.quiet ? nil : archive?.lines.map(\.visible), store?.problemLines(palette),
        ]
        for line in parts.compactMap(\.self).filter({ !$0.isEmpty }).joined(separator: [""]) {
            try Output.standard.line(line)
        }
    }
}

extension MaintenanceCheck {
    fileprivate var sentence: String {
        obstacle.map { "No node may go down now, because \($0.visible)." } ?? "Another node may go down now."
    }
}

extension Diagnosis {
    fileprivate func count(_ severity: Severity) -> Int { findings.count { $0.severity == severity } }
}

extension ConnectionOptions {
    /// The options that name the same servers again, to stand behind a command; without what must stay secret.
    fileprivate func repeated(hasSecrets: Bool) -> String {
        if let nodes { return hasSecrets ? " --nodes …" : " --nodes \(nodes.shellWord)" }
        return dir.map { " --dir \($0.shellWord)" } ?? ""
    }

}
