import ArgumentParser
import HoldfastConnection
import HoldfastLocks
import HoldfastRedis

struct ClusterMove: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "move", abstract: "Move the locks of a running system to other lock nodes, or to its store.",
        discussion: """
            The command retires the present lock nodes, so that they refuse every client, and waits until their \
            leases have ended. The new nodes then begin above every token so far. They may be empty servers, or nodes \
            of the present cluster, so three nodes become five with two new servers.

            Then restart your processes with the new HOLDFAST_NODES. Until then their steps that need a lock wait, and \
            all other work goes on. If the command is interrupted, run it again.

            It changes nothing unless it reaches a majority of the old nodes with their data, and can write to all new \
            ones. It refuses old nodes whose locks an earlier move has taken elsewhere.

            Examples:
              holdfast cluster move --store redis://s \\
                --nodes redis://a,redis://b,redis://c
              holdfast cluster move --from redis://a,redis://b,redis://c \\
                --nodes redis://a,redis://b,redis://c,redis://d,redis://e
              holdfast cluster move --store redis://s --to-store
            """)

    @Option(
        help: ArgumentHelp(
            "The URLs of all present lock nodes, in their order. Default: the addresses that the store has recorded, "
                + "without password and TLS. With this option the command needs no store.", valueName: "url,url,…"))
    var from: String?

    @Flag(help: "Make the store its own lock node.")
    var toStore: Bool = false

    @Flag(
        help: """
            Go on without the old nodes that do not answer or have lost their data. If they ever run again, a lock \
            can have two holders.
            """)
    var oldNodesAreGone: Bool = false

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    private struct Report: Encodable {
        var moved: Bool
        var floor: Int64?
    }

    func validate() throws {
        if toStore, connection.nodes != nil { throw ValidationError("Give either --nodes or --to-store.") }
        if from?.isEmpty == true { throw ValidationError("--from is empty: give the URLs of the present lock nodes.") }
    }

    func run() async throws {
        guard toStore || connection.namesNodes else {
            throw CommandFailure("say where the locks go: give --nodes or --to-store", code: .usage)
        }
        let target: LockClusterConfiguration =
            try toStore
            ? LockClusterConfiguration(store: connection.storeConfiguration()) : connection.lockConfiguration()
        let floor: Int64?
        if from != nil, !target.isStore, try connection.knownServers().store == nil {
            floor = try await move(to: target, store: nil)
        } else {
            floor = try await connection.withJobsClient { try await move(to: target, store: $0) }
        }
        if output.json { return try Output.standard.json(Report(moved: floor != nil, floor: floor)) }
        guard let floor else { return try output.remark("The locks are there already.") }
        let next: String = target.isStore ? "without HOLDFAST_NODES" : "with these nodes in HOLDFAST_NODES"
        try output.remark("Moved the locks; tokens go on above \(floor). Run your processes \(next).")
    }

    private func move(to target: LockClusterConfiguration, store: RedisClient?) async throws -> Int64? {
        var present: ConnectionOptions = connection
        present.nodes = from
        let old: [RedisConfiguration]? = from == nil ? nil : try present.nodeConfigurations()
        let move = LockMove(
            of: store, from: old, to: target, oldNodesAreGone: oldNodesAreGone,
            transport: try connection.transport(to: target.nodes + (old ?? [])))
        return try await move.run { try? output.remark(Self.text(of: $0)) }
    }

    private static func text(of step: LockMove.Step) -> String {
        switch step {
        case .retired(let count, let all): return "Retired \(count) of the \(all) old nodes."
        case .waits(let time): return "No lock is granted now. Waiting \(time.brief) for the last leases."
        case .waitsForLeases(let held):
            let longest: HeldLock? = held.max { $0.remaining ?? .zero < $1.remaining ?? .zero }
            let last: String = longest.map { "; that of \($0.name) ends within \(($0.remaining ?? .zero).brief)" } ?? ""
            return "No lock is granted now. Waiting for \(held.count.counted("lease"))\(last)."
        }
    }
}
