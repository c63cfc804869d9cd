public import ArgumentParser
public import HoldfastCluster
import HoldfastRuntime

struct ClusterUp: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "up", abstract: "Start lock nodes and a store on this machine, and leave them running.",
        discussion: """
            A directory that has a cluster gets the same cluster again, with its data and ports. Options that are not \
            given then stay as they were. If the cluster is already running, only servers that are down are started.

            The servers get a password, which is part of the URLs that the command prints.

            An odd number of lock nodes is best: of four, one may fail, no more than of three. With --nodes 0 \
            the store is its own lock node.

            With --replicas 2 the store survives the death of any one of its servers: three Sentinels promote a \
            replica, and no write is acknowledged before a replica has it. An existing store can get replicas too.

            With --shards 3 the store is a Redis Cluster. Each shard then gets the replicas, and there are no Sentinels.

            Examples:
              holdfast cluster up
              holdfast cluster up --replicas 2
              holdfast cluster up --shards 3 --replicas 2
              holdfast cluster up --nodes 3 --dir /var/lib/holdfast --json
            """)

    @Option(help: ArgumentHelp("The number of lock nodes, best an odd one.", valueName: "count"))
    var nodes = Preference(default: 5)

    @Option(help: ArgumentHelp("The number of stores.", valueName: "count"))
    var store = Preference(default: 1)

    @Option(help: ArgumentHelp("The number of replicas of the store: 0, or 2 to 8.", valueName: "count"))
    var replicas: Preference<Int> = Preference(default: 0)

    @Option(help: ArgumentHelp("Make the store a Redis Cluster with so many shards: 1 to 9.", valueName: "count"))
    var shards: Preference<Int> = Preference(default: 0)

    @Option(help: ArgumentHelp("With --shards: spread jobs and runs over so many partitions.", valueName: "count"))
    var partitions: Preference<Int> = Preference(default: 12)

    @OptionGroup var directory: ClusterDirectoryOption

    @Option(
        help: "When a lock node syncs its writes to disk. Only 'always' survives a power failure.")
    var nodeFsync = Preference(default: AppendFsync.always)

    @Option(help: "When a store syncs its writes to disk. Any other value than 'always' accepts a power failure.")
    var storeFsync = Preference(default: AppendFsync.always)

    @OptionGroup var output: OutputOptions

    func run() async throws {
        let existing = try LocalCluster.configuration(of: directory.path)
        var configuration = ClusterConfiguration(
            nodes: nodes.or(existing?.nodes), stores: store.or(existing?.stores), directory: directory.path)
        configuration.replicas = replicas.or(existing?.replicas)
        configuration.shards = shards.or(existing?.shards)
        if configuration.shards > 0 {
            configuration.partitions = partitions.or(existing?.partitions)
        } else if partitions.isGiven {
            throw ValidationError("Only a Redis Cluster has partitions: add --shards 3.")
        }
        configuration.nodeFsync = nodeFsync.or(existing?.nodeFsync)
        configuration.storeFsync = storeFsync.or(existing?.storeFsync)
        let cluster = try await LocalCluster.start(configuration, lifetime: .detached)
        try await cluster.prepareLocks(isNew: existing == nil)
        let status = cluster.status
        if output.json { return try Output.standard.json(ClusterReport(status, adopted: cluster.adopted)) }
        if output.quiet { return }
        try status.write(to: .standard)
        let running = cluster.adopted.isEmpty ? "" : ", \(cluster.adopted.count) of them already running"
        try Output.standard.line(
            """

            \(status.members.count.counted("server"))\(running). Use them with --dir \(directory.path.shellWord) or \
            HOLDFAST_DIR. Stop them with 'holdfast cluster down --dir \(directory.path.shellWord)'.
            """)
        if configuration.replicas > 0 || configuration.shards > 0 {
            try Output.standard.line("The store is \(cluster.storeURLs[0].shellWord).")
        }
        let count = cluster.nodes.count
        if count > 0, count.isMultiple(of: 2) {
            try Output.standard.line(
                "Of \(count) lock nodes \(count / 2 - 1) may fail, no more than of \(count - 1): an odd number is best."
            )
        }
    }
}

extension AppendFsync: ExpressibleByArgument {}
