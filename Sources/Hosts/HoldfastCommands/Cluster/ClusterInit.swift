import ArgumentParser
import HoldfastConnection
import HoldfastLocks
import HoldfastRuntime

struct ClusterInit: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "init", abstract: "Set up blank Redis servers as a lock cluster.",
        discussion: """
            All nodes must answer, and be listed in the same order every time. On a cluster that is already \
            set up the command changes nothing, so you can use it in a start script. 'holdfast cluster up' sets up the \
            servers that it starts.

            Blank servers may have lost a cluster. So the command first waits for the maximum TTL, and tokens begin \
            above the microseconds since 2020. The clocks of this machine and the nodes must agree within 10 s.

            Examples:
              holdfast cluster init --nodes redis://a,redis://b,redis://c
              holdfast cluster init --nodes redis://a,redis://b,redis://c \\
                --maximum-ttl 300
            """)

    @Option(
        help: ArgumentHelp(
            "The maximum TTL of a lease. A node that may have forgotten leases waits this long before it votes again.",
            valueName: "seconds"))
    var maximumTtl = SecondsArgument(Self.usualTTL)

    private static let usualTTL: Int = 60

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    private struct Report: Encodable {
        var cluster: String
        var nodes: Int
        var maximumTTLSeconds: Double
    }

    func run() async throws {
        let configuration = LockClusterConfiguration(nodes: try connection.nodeConfigurations())
        let cluster: ClusterDescriptor = try await LockCluster.initialize(
            configuration, maximumTTL: .seconds(maximumTtl.count),
            transport: try connection.transport(to: configuration.nodes), runtime: LiveRuntime()
        ) { try? output.remark(LockCluster.waitForLostLeases($0)) }
        if maximumTtl.count != Self.usualTTL, cluster.maximumTTL != .seconds(maximumTtl.count) {
            try Output.error.line(
                "warning: --maximum-ttl has no effect, because the cluster was set up with "
                    + "\(cluster.maximumTTL.brief). Another value needs blank servers.")
        }
        if output.json {
            let report = Report(
                cluster: cluster.id, nodes: cluster.nodes, maximumTTLSeconds: cluster.maximumTTL.seconds)
            return try Output.standard.json(report)
        }
        try output.remark(
            "Lock cluster \(cluster.id): \(cluster.nodes) nodes, maximum lease TTL \(cluster.maximumTTL.seconds) s.")
    }
}
