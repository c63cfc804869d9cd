import ArgumentParser
import HoldfastCluster
import HoldfastRedis
import HoldfastRuntime

struct ClusterStatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show the state of the servers.",
        discussion: """
            For the store it also shows the primary, its replicas and Sentinels, and what this set-up promises.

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
            var report: ClusterReport = ClusterReport(status)
            report.store = try await examineStore(of: status)
            try Output.standard.json(report)
        } else if !output.quiet {
            try status.write(to: .standard)
            if let store = try await examineStore(of: status) {
                let palette: Palette = Palette(for: .standard)
                for line in [""] + store.summary(palette) + store.problemLines(palette) {
                    try Output.standard.line(line)
                }
            }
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

    /// Nil if no server of a store runs.
    private func examineStore(of status: ClusterStatus) async throws -> StoreDiagnosis? {
        let stores: [MemberStatus] = status.members.filter { $0.role == .store && $0.state == .running }
        let isOfMany: Bool = status.hasReplicas || status.shards != nil
        guard let url = status.storeURLs.first, let running = stores.first, isOfMany || url.hasPrefix(running.url)
        else {
            return nil
        }
        return await StoreDiagnosis.examine(try RedisConfiguration(url: url))
    }
}
