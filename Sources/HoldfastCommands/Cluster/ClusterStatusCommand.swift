import ArgumentParser
import HoldfastCluster
import HoldfastRuntime

struct ClusterStatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show the state of the servers.",
        discussion: """
            Exit status: 0 all servers run, 1 at least one does not, 69 there is no cluster in the directory.

            Examples:
              holdfast cluster status
              holdfast cluster status --quiet && echo healthy
            """)

    @OptionGroup var directory: ClusterDirectoryOption
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let status = try LocalCluster.status(of: directory.path)
        if output.json {
            try Output.standard.json(ClusterReport(status))
        } else if !output.quiet {
            try status.write(to: .standard)
        }
        let others = status.members.filter { $0.state != .running }
        if others.isEmpty { return }
        let names = others.map { "\($0.name) is \($0.state.rawValue)" }.joined(separator: ", ")
        var advice: [String] = []
        if others.contains(where: { $0.state == .down }) {
            advice.append("start servers that are down with 'holdfast cluster up --dir \(directory.path.shellWord)'")
        }
        let paused: [String] = others.filter { $0.state == .paused }.compactMap { $0.pid.map(String.init) }
        if !paused.isEmpty { advice.append("continue paused ones with 'kill -CONT \(paused.joined(separator: " "))'") }
        throw CommandFailure(([names] + advice).joined(separator: "; "))
    }
}
