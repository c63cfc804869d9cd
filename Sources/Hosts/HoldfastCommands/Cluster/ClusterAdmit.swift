import ArgumentParser
import HoldfastConnection
import HoldfastLocks
import HoldfastRedis
import HoldfastValues

struct ClusterAdmit: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "admit",
        abstract: "Give a server the place of a lock node, or let it vote again after a loss of data.",
        discussion: """
            A lock node that lost its data may have forgotten fencing tokens, so it does not vote. The other nodes \
            admit it again as long as a majority of them remembers the tokens. If that majority is gone, for example \
            because three of five nodes lost their data at once, you must choose the floor: the number above which \
            tokens continue. If the floor is too low, tokens are issued a second time, and a resource may accept a \
            write from a holder whose lease ended long ago. 'holdfast cluster doctor' says whether this command is \
            needed, and for which nodes. Once a majority votes, the other nodes are admitted automatically.

            --floor takes a number at least as large as any token ever issued, such as the largest one that your \
            resources remember. --floor-from-clock takes the microseconds since 2020. That is more than any token, if \
            fewer than half a million locks per second were granted. In any case the node continues above everything \
            that the answering nodes remember.

            Without a floor, the command gives the place to a new server at another address, or back to a superseded \
            one.

            The node must wait for longer than the cluster's maximum TTL. Until then the command waits as long as \
            --wait allows, or ends with exit status 75 and says how much time is left.

            Repeating the command is harmless. Exit status: 0 the node votes, 1 the node refused, 69 the node does not \
            answer, 75 it is too early.

            Examples:
              holdfast cluster admit --nodes redis://a,redis://b,redis://new \\
                --node node-3 --wait 2m
              holdfast cluster admit --node node-3 --floor-from-clock --wait 5m
              holdfast cluster admit --nodes redis://a,redis://b,redis://c \\
                --node redis://c --floor 130000 --yes
            """)

    @Option(
        help: ArgumentHelp(
            "The node: its name in 'holdfast cluster doctor', such as node-3, or its URL. A mere number counts from 0.",
            valueName: "name|url"))
    var node: String

    @Option(
        help: ArgumentHelp(
            "Issue tokens above this number. It must not be smaller than any token ever issued.", valueName: "number"))
    var floor: Int64?

    @Flag(help: "Issue tokens above the number of microseconds since 2020.")
    var floorFromClock = false

    @Option(
        help: ArgumentHelp(
            "How long to wait until the node may vote. Default: do not wait.",
            valueName: "time|forever"))
    var wait: WaitArgument?

    @Flag(name: .shortAndLong, help: "Do not ask for confirmation.")
    var yes = false

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    private struct Report: Encodable {
        var node: Int
        var name: String
        var server: String
        var cluster: String
        var floor: Int64
        var votedBefore: Bool
        var voting: Int
        var majority: Int
    }

    func validate() throws {
        if floor != nil, floorFromClock { throw ValidationError("Give --floor or --floor-from-clock, not both.") }
        if let floor, !(0...AdmissionFloor.maximum).contains(floor) {
            throw ValidationError("--floor must be 0 to \(AdmissionFloor.maximum).")
        }
    }

    func run() async throws {
        let configuration = LockClusterConfiguration(nodes: try connection.nodeConfigurations())
        let index = try place(in: configuration.nodes)
        try confirm(index, configuration.nodes[index])
        let admission = try await LockCluster.admit(
            index, of: configuration, floor: floorChoice,
            patience: wait.map { $0.duration ?? .seconds(1_000_000_000) } ?? .zero,
            transport: try connection.transport(to: configuration.nodes))
        if output.json {
            return try Output.standard.json(
                Report(
                    node: admission.node, name: NodeName.of(admission.node), server: admission.server,
                    cluster: admission.cluster.id,
                    floor: admission.floor, votedBefore: admission.votedBefore, voting: admission.voting,
                    majority: admission.majority))
        }
        let missing = admission.majority - admission.voting
        try output.remark(
            "\(NodeName.of(index)) (\(admission.server)) \(Self.change(admission.votedBefore, floorChoice)); "
                + "its tokens continue above \(admission.floor). "
                + (missing > 0
                    ? "More nodes must be admitted (\(missing)): see 'holdfast cluster doctor'."
                    : "\(admission.voting) of \(admission.cluster.nodes) nodes vote; clients admit the others."))
    }

    private static func change(_ votedBefore: Bool, _ floor: AdmissionFloor) -> String {
        if !votedBefore { return "votes now" }
        return floor == .fromOtherNodes
            ? "voted already, and nothing was changed" : "voted already, so only its floor was raised"
    }

    private var floorChoice: AdmissionFloor {
        floorFromClock ? .fromClock : floor.map { .atLeast($0) } ?? .fromOtherNodes
    }

    private func place(in nodes: [RedisConfiguration]) throws -> Int {
        if let index = NodeName.index(of: node) ?? Int(node) {
            guard nodes.indices.contains(index) else {
                throw CommandFailure(
                    "there is no node '\(node)': the last of the list is \(NodeName.of(nodes.count - 1))",
                    code: .usage)
            }
            return index
        }
        let address = try RedisConfiguration(url: node).address
        guard let index = nodes.firstIndex(where: { $0.address == address }) else {
            throw CommandFailure("\(address) is not in the list of lock nodes", code: .usage)
        }
        return index
    }

    /// Asks on a terminal; elsewhere --yes must say it.
    private func confirm(_ index: Int, _ node: RedisConfiguration) throws {
        if yes || floorChoice == .fromOtherNodes { return }
        let number = floor.map { "\($0)" } ?? "the microseconds since 2020"
        try Confirmation.require(
            """
            \(NodeName.of(index)) (\(node.address)) will vote and issue tokens above \(number).
            If a larger token was ever issued, tokens will be issued a second time, and a resource may accept a write
            from a holder whose lease ended long ago.
            """)
    }
}
