import ArgumentParser
import HoldfastConnection
import HoldfastLocks
import HoldfastRuntime

struct LocksList: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List the locks that any client holds, and who waits for them.",
        discussion: """
            Asks every lock node and changes nothing. A lock is held if a majority of the nodes has it. If fewer nodes \
            have it, a client is acquiring it or has left it behind, or other nodes that have it do not answer. \
            Clients that wait are listed in the order in which they will be served. A revoked lock is listed until its \
            lease ends.

            Exit status: 69 if fewer than a majority of the nodes answered; held locks may then be missing from the \
            list.

            Examples:
              holdfast locks
              holdfast locks --json --nodes redis://a,redis://b,redis://c
            """)

    @Option(help: ArgumentHelp("The maximum number of names to list.", valueName: "count"))
    var limit = 10_000

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    enum Report {
        struct Lock: Encodable {
            struct Holding: Encodable {
                var server: String
                var counter: FencingToken?
                var remainingSeconds: Double?
            }
            var name: String
            var owner: String
            var label: String?
            var mode: LockMode
            var token: FencingToken?
            var remainingSeconds: Double?
            var held: Bool
            var revoked: Bool
            var nodes: [Holding]
        }
        struct Waiter: Encodable {
            var name: String
            var wantsSlot: Bool
            var position: Int
            var label: String?
            var mode: LockMode
            var waitedSeconds: Double
        }
        struct Node: Encodable {
            var server: String
            var failure: String?
        }
    }

    func validate() throws {
        guard limit > 0 else { throw ValidationError("--limit must be at least 1.") }
    }

    func run() async throws {
        let configuration = try connection.lockConfiguration()
        let held = try await LockCluster.held(
            configuration, limit: limit, transport: try connection.transport(to: configuration.nodes))
        if output.json {
            try Self.report(held)
        } else {
            for line in Self.lines(held, Palette(for: .standard)) { try Output.standard.line(line) }
            if !held.isComplete { try output.remarkOnRest("There are more locks; list them with a larger --limit.") }
            for node in held.nodes {
                if let failure = node.failure { try Output.error.line("\(node.server): \(failure.message.visible)") }
            }
        }
        if !held.sawMajority {
            let silent = held.nodes.count { $0.failure != nil }
            throw CommandFailure(
                "\(silent) of \(held.nodes.count) lock nodes did not answer: held locks may be missing from the list",
                code: .unavailable)
        }
    }

    private static func report(_ held: HeldLocks) throws {
        let nodes = held.nodes.map { Report.Node(server: $0.server, failure: $0.failure?.message) }
        let waiters = held.waiters.map {
            Report.Waiter(
                name: $0.name.text, wantsSlot: $0.wantsSlot, position: $0.position, label: $0.label, mode: $0.mode,
                waitedSeconds: $0.waited.seconds)
        }
        try Output.standard.json(
            "locks", held.locks, before: ["complete": held.isComplete], after: ["nodes": nodes, "waiters": waiters]
        ) { Report.Lock($0, held.nodes) }
    }

    private static func lines(_ held: HeldLocks, _ palette: Palette) -> [String] {
        holders(held, palette) + (held.waiters.isEmpty ? [] : [""] + waiters(held.waiters, palette))
    }

    private static func waiters(_ waiters: [WaitingClient], _ palette: Palette) -> [String] {
        var table = Table(["WAITS FOR", "PLACE", "CLIENT", "MODE", "WAITED"], right: [1, 4])
        for waiter in waiters {
            table.add([
                "\(waiter.name)", "\(waiter.position)", "\(waiter.label ?? "-")",
                "\(waiter.wantsSlot ? "slot" : waiter.mode.rawValue)", "\(waiter.waited.milliseconds) ms",
            ])
        }
        return table.lines(palette)
    }

    static func holders(_ held: HeldLocks, _ palette: Palette) -> [String] {
        if held.locks.isEmpty { return held.sawMajority ? ["No lock is held."] : [] }
        var table = Table(["NAME", "OWNER", "MODE", "TOKEN", "LEFT", "NODES", "HELD"], right: [3, 4, 5])
        for lock in held.locks {
            let state = !lock.isHeld ? "no majority" : lock.isRevoked ? "revoked" : "yes"
            table.add([
                "\(lock.name)", "\(lock.shownOwner)", "\(lock.mode.rawValue)",
                "\(lock.token.map(\.description) ?? "-")",
                "\(lock.remaining.map { "\($0.milliseconds) ms" } ?? "for ever")",
                "\(lock.holdings.count)/\(held.nodes.count)",
                Table.Cell(state, lock.isHeld && !lock.isRevoked ? .green : .yellow),
            ])
        }
        return table.lines(palette)
    }
}

extension LocksList.Report.Lock {
    init(_ lock: HeldLock, _ nodes: [HeldLocks.Node]) {
        self.init(
            name: lock.name.text, owner: lock.owner, label: lock.label, mode: lock.mode, token: lock.token,
            remainingSeconds: lock.remaining?.seconds, held: lock.isHeld, revoked: lock.isRevoked,
            nodes: lock.holdings.map {
                .init(server: nodes[$0.node].server, counter: $0.counter, remainingSeconds: $0.remaining?.seconds)
            })
    }
}

extension HeldLock {
    /// The mark of a revocation ends with a colon.
    var shownOwner: String { label ?? String(owner.split(separator: ":").last?.prefix(8) ?? "") }
}
