import ArgumentParser
import HoldfastLocks
import HoldfastRedis
import HoldfastRuntime

struct ClusterDoctor: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor", abstract: "Check whether lock nodes work and are safe, and say what to do.",
        discussion: """
            Reads the settings, the clock, the stored state and the keys of every lock node, and checks each node and \
            the cluster as a whole. The command changes nothing. It also works if nodes are down, hang or are no Redis \
            servers. Each finding says what is wrong, why it matters and what to do, with the command to run if there \
            is one.

            Exit status: 0 no problems, 1 warnings or errors (with --fail-on error: only errors), 69 fewer than a \
            majority of the nodes answer.

            Examples:
              holdfast cluster doctor
              holdfast cluster doctor --nodes redis://a,redis://b,redis://c --all
              holdfast cluster doctor --json --fail-on error
            """)

    enum Threshold: String, ExpressibleByArgument, CaseIterable { case warning, error }

    @Option(help: ArgumentHelp("The lowest severity that leads to exit status 1.", valueName: "severity"))
    var failOn = Threshold.warning

    @Flag(help: "Also show the checks that passed.")
    var all = false

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let configuration = LockClusterConfiguration(nodes: try connection.nodeConfigurations())
        let diagnosis = try await LockCluster.diagnose(
            configuration, transport: try connection.transport(to: configuration.nodes))
        let suffix = connection.repeated(hasSecrets: configuration.nodes.contains { $0.password != nil })
        if output.json {
            try Output.standard.json(DiagnosisReport(diagnosis, suffix: suffix))
        } else {
            let lines = DiagnosisText(diagnosis, suffix: suffix, showsAll: all, isBrief: output.quiet)
                .lines(Palette(for: .standard))
            for line in lines { try Output.standard.line(line) }
        }
        let (errors, warnings) = (diagnosis.count(.error), diagnosis.count(.warning))
        if diagnosis.reachable < diagnosis.majority {
            throw CommandFailure(
                "\(diagnosis.reachable) of \(diagnosis.nodes.count) lock nodes answer; "
                    + "a majority (\(diagnosis.majority)) is needed",
                code: .unavailable)
        }
        if errors > 0 || warnings > 0 && failOn == .warning {
            throw CommandFailure("\(errors.counted("error")), \(warnings.counted("warning"))")
        }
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
