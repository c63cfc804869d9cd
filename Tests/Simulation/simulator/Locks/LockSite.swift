import HoldfastHistory
import HoldfastLocks
import HoldfastRedis
import HoldfastResources
import HoldfastRuntime

@testable import HoldfastChaos

/// Lock nodes with their clients, and what an operator does with them.
final class LockSite: @unchecked Sendable {
    let main: Machine
    let workload: Workload
    /// The lock nodes that new clients are given.
    private(set) var hosts: [String]
    private let syncsEveryWrite: Bool

    init(_ main: Machine, _ workload: Workload, nodes: Int, syncsEveryWrite: Bool) async throws {
        self.main = main
        self.workload = workload
        self.syncsEveryWrite = syncsEveryWrite
        hosts = (1...nodes).map { "node\($0)" }
        world.tell(
            "\(workload.kind) with a TTL of \(workload.lockTTL) on \(nodes) nodes, which sync: \(syncsEveryWrite)")
        Server(at: "store")
        for host in hosts { Server(at: host, syncsEveryWrite: syncsEveryWrite) }
        try await initialize(noting: .lasting)
    }

    /// - Parameter note: What the servers are said to be; nil for nothing.
    func initialize(noting note: NewServer?) async throws {
        for host in hosts { try await note?.note(on: try main.client(of: host)) }
        _ = try await LockCluster.initialize(
            try configuration, maximumTTL: workload.maximumTTL, transport: main, runtime: main, waits: { _ in })
    }

    /// Runs a client with this list for a while, and returns how many nodes vote for it then.
    @discardableResult
    func visit(_ list: [String], for span: Duration) async throws -> Int {
        let locks = try await LockCluster.connect(
            try LockClient.configuration(of: list), transport: main, runtime: main)
        try await main.sleep(for: span)
        let voting = locks.votingNodes
        await locks.close()
        return voting
    }

    var configuration: LockClusterConfiguration { get throws { try LockClient.configuration(of: hosts) } }

    func startClients(_ count: Int) -> Fleet {
        Fleet(count) { [self] in try await LockClient(machine: $0, hosts: hosts, workload: workload).run() }
    }

    /// Gives a node's name to an empty server, while the old one runs on for these machines.
    func supersede(_ host: String, unknownTo stragglers: [Machine], in fleet: Fleet) {
        for machine in fleet.members {
            if stragglers.contains(where: { $0 === machine }) {
                machine.staleHosts[host] = machine.staleHosts[host] ?? world.hosts[host]
            } else {
                for connection in machine.connections where connection.host == host { connection.reset() }
            }
        }
        Server(at: host, syncsEveryWrite: syncsEveryWrite)
        world.reach("superseded")
    }

    /// The guide's first step after the loss of a majority. A replaced server that is empty cannot tell its clients to
    /// leave it.
    func stopReplacedServers() {
        for server in world.servers where !world.hosts.values.contains(where: { $0 === server }) { server.stop() }
    }

    /// Moves the locks to the present nodes and two more. As the guide says, it repeats a move that has failed, and
    /// gives its word that the old nodes are gone if most of them have lost their data.
    func move(beforeEachAttempt: () -> Void) async throws {
        let added = [hosts.count + 1, hosts.count + 2].map { "node\($0)" }
        for host in added { Server(at: host, syncsEveryWrite: syncsEveryWrite) }
        var failures = 0
        try await main.wait(every: .milliseconds(500)) {
            beforeEachAttempt()
            let move = LockMove(
                of: nil, from: try configuration.nodes, to: try LockClient.configuration(of: hosts + added),
                oldNodesAreGone: failures >= 10, transport: main, runtime: main)
            do { _ = try await move.run() } catch {
                world.tell("the move fails: \("\(error)".prefix(200))")
                failures += 1
                if failures > 20 { world.violate(.progress, "the move cannot be finished") }
                try await admitMajority()
                return false
            }
            return true
        }
        hosts += added
        world.reach("moved")
    }

    func hasRecord() async throws -> Bool {
        for host in hosts {
            let reply = try await main.client(of: host).send(RedisCommand("HEXISTS", "holdfast:node", "cluster"))
            if reply.integer == 1 { return true }
        }
        return false
    }

    /// Admits nodes until a majority votes, which clients cannot bring about by themselves.
    func admitMajority() async throws {
        for node in hosts.indices {
            let check = try await MaintenanceCheck.run(try configuration, wait: .zero, transport: main, runtime: main)
            if check.obstacle == nil { return }
            do {
                let admission = try await LockCluster.admit(
                    node, of: try configuration, floor: .fromClock, patience: workload.maximumTTL * 3, transport: main,
                    runtime: main)
                if !admission.votedBefore { world.reach("admitted by the operator") }
                world.tell("the operator admits \(hosts[node])")
                if admission.voting >= admission.majority { return }
            } catch { world.tell("the operator cannot admit \(hosts[node]): \("\(error)".prefix(200))") }
        }
    }

    /// Ends the clients, and returns their history with the final values of the counters.
    func finish(_ fleet: Fleet) async throws -> History {
        fleet.stopReplacing()
        for (number, machine) in fleet.members.enumerated() {
            // A client that dies during a release has not recorded it, so the judge must know of its death.
            let fault = Int64(1_000_000 + number)
            main.history.note(
                .nemesis, HistoryFunction.fault, [.number(fault), .text("kill"), .text(machine.hostName), .text("")])
            machine.kill()
        }
        try await main.sleep(for: .milliseconds(50))
        let store = try main.client(of: "store")
        for counter in (1...workload.keys).map(RegisterWork.counter) {
            let register: any FencedResource =
                world.mutant == .fenceOff ? UnfencedRegister(counter, on: store) : try RedisResource(counter, on: store)
            let value = RegisterValue.number(try await register.read(.maximum)) ?? 0
            main.history.note(.witness, HistoryFunction.final, [.text(counter), .number(value)])
        }
        if world.record.history.contains(where: { $0.error?.hasPrefix("stale") == true }) {
            world.reach("stale write refused")
        }
        return try History(world.record.history)
    }

    func judge(_ history: History) {
        world.judge(.tokens, TokenCheck.judge(history))
        world.judge(.tenures, TenureCheck.judge(history, isPromised: !history.faults.contains { $0.kind == "jump" }))
        world.judge(.updates, UpdateCheck.judge(history))
        world.judge(.updates, LinearizabilityCheck.judge(history))
        world.judge(.leases, LossCheck.judge(history, aftermath: workload.lockTTL * 2))
        guard workload.kind == .counter else { return }
        let mostTurns = 2 * workload.concurrency * workload.concurrency
        world.judge(
            .order,
            OvertakingCheck.judge(history, mostTurns: mostTurns, margin: .milliseconds(100), aftermath: .seconds(3)))
    }
}
