import ArgumentParser
import HoldfastConnection
import HoldfastJobs
import HoldfastProcess
import HoldfastRedis
import HoldfastRuntime

struct ClusterMigrate: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "migrate", abstract: "Copy a stopped installation from a single store to a Redis Cluster.",
        discussion: """
            Stop all workers, gateways, schedulers and producers first. The command copies jobs, runs, facts and \
            fenced values with their expiry times, and changes nothing on the source. Then start everything with the \
            cluster's URL. If the command is interrupted, run it again.

            The cluster needs the same or a later version of Redis or Valkey, and no data under that name. The copy \
            stays in the first partition; new jobs and runs are spread over all.

            Examples:
              holdfast cluster migrate --store redis://old \\
                --to 'redis+cluster://a,b,c?partitions=12'
              holdfast cluster migrate --to redis+cluster://a,b,c/shop --prefix pages: \\
                --json
            """)

    @Option(help: ArgumentHelp("The URL of the cluster: redis+cluster://….", valueName: "url"))
    var to: String

    @Option(
        help: ArgumentHelp(
            "A file with the cluster's password, if its URL has none. Default: HOLDFAST_TO_PASSWORD_FILE.",
            valueName: "file"), completion: .file())
    var toPasswordFile: String?

    @Option(
        help: ArgumentHelp(
            "A shell command that prints the cluster's password or token. Default: HOLDFAST_TO_PASSWORD_COMMAND.",
            valueName: "command"))
    var toPasswordCommand: String?

    @Option(help: ArgumentHelp("Also copy the keys that begin so. Repeat it for several.", valueName: "text"))
    var prefix: [String] = []

    @Flag(help: "Copy although workers are registered, as they are for a while after a kill.")
    var force: Bool = false

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let cluster: RedisConfiguration = try PasswordOrigin(
            servers: "to", file: toPasswordFile, command: toPasswordCommand
        )
        .applied(to: [try RedisConfiguration(url: to)], variable: GivenVariable.text)[0]
        let view: LiveView? = output.json || output.quiet ? nil : LiveView()
        let count: Int = try await connection.withJobsClient { source in
            let target: RedisClient = RedisClient(cluster, transport: try connection.transport(to: [cluster]))
            var migration: StoreMigration = StoreMigration(from: source, to: target, keys: try .configured())
            migration.prefixes += prefix
            defer { try? view?.clear() }
            return try await withCleanUp({ await target.close() }) {
                try await migration.run(ignoringWorkers: force) { try? view?.show(["\($0.counted("key")) copied"]) }
            }
        }
        if output.json { return try Output.standard.json(["copied": count]) }
        try output.remark("Copied \(count.counted("key")). Start everything with the cluster's URL as its store.")
    }
}
