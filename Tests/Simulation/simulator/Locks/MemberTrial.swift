import HoldfastHistory
import HoldfastLocks
import HoldfastRedis
import HoldfastRuntime

@testable import HoldfastChaos

/// Mistakes with the servers of a cluster. The seed chooses the plot, and its times.
struct MemberTrial {
    enum Plot: String, CaseIterable {
        case wrongAddress = "a client has a wrong address"
        case wrongName = "a name leads to a stranger for a while"
        case twins = "a node is cloned"
        case secondInit = "a lost cluster is initialised again"
    }

    private let main: Machine

    init(_ main: Machine) { self.main = main }

    func run() async throws {
        let plot = world.pick(Plot.allCases)
        world.tell(plot.rawValue)
        world.reach(plot.rawValue)
        var workload = Workload(.counter)
        workload.lockTTL = .seconds(1)
        workload.keys = 1
        workload.concurrency = 1
        workload.pause = world.milliseconds(100...300)
        let site = try await LockSite(main, workload, nodes: 3, syncsEveryWrite: true)
        let original = world.hosts["node3"]
        if plot == .twins { try await clone(at: site) }
        let fleet = site.startClients(2)
        if plot == .twins { fleet.members[0].staleHosts["node3"] = original }
        let nemesis = Nemesis([], most: 0, gap: 1, lease: workload.lockTTL, on: fleet, from: main) { site.hosts }
        try await main.sleep(for: world.milliseconds(200...1500))
        switch plot {
        case .wrongAddress: try await mistype(at: site)
        case .wrongName: try await misdirect(at: site, nemesis)
        case .twins:
            // The two clients then have only the place of the twins in common.
            let end = nemesis.note("ring", "all", for: .seconds(3))
            for (machine, host) in zip(fleet.members, site.hosts) { machine.cutUntil[host] = end }
            try await main.sleep(for: .seconds(3))
        case .secondInit: try await initializeAgain(site, fleet, nemesis)
        }
        try await main.sleep(for: .seconds(1))
        let history = try await site.finish(fleet)
        world.judge(.tokens, TokenCheck.judge(history))
        world.judge(.tenures, TenureCheck.judge(history))
    }

    /// No lease is out meanwhile, because a copy of the disk would lack it.
    private func clone(at site: LockSite) async throws {
        Server(at: "node3", copying: world.hosts["node3"])
        try await site.visit(site.hosts, for: .milliseconds(200))
        guard world.mutant == .twinsLast else { return }
        try await send(RedisCommand("DEL", "holdfast:node:members"), to: site.hosts)
    }

    private func mistype(at site: LockSite) async throws {
        Server(at: "cache")
        if world.mutant == .anyAddress {
            try await send(RedisCommand("SADD", "holdfast:node:addresses", "2 cache:6379"), to: site.hosts)
        }
        try await site.visit(["node1", "node2", "cache"], for: world.milliseconds(100...3000))
        let keys = try await main.client(of: "cache").send(RedisCommand("DBSIZE")).integer
        if try await site.visit(site.hosts, for: .milliseconds(300)) < 3 || keys != 0 {
            world.violate(.progress, "a wrong address has changed a server")
        }
    }

    private func misdirect(at site: LockSite, _ nemesis: Nemesis) async throws {
        let (rightful, wait) = (world.hosts["node3"], site.workload.maximumTTL + .seconds(2))
        nemesis.note("supersede", "node3", for: wait * 6)
        Server(at: "node3")
        try await site.visit(site.hosts, for: .milliseconds(100) + main.jitter(upTo: wait * 2))
        for connection in world.hosts["node3"]?.connections ?? [] { connection.reset() }
        world.hosts["node3"] = rightful
        if try await site.visit(site.hosts, for: wait * 3 + .seconds(6)) < 3 {
            world.violate(.progress, "the rightful server has not come back")
        }
    }

    private func initializeAgain(_ site: LockSite, _ fleet: Fleet, _ nemesis: Nemesis) async throws {
        func acquire() async throws -> Lease {
            let locks = try await LockCluster.connect(try site.configuration, transport: main, runtime: main)
            let lease = try await locks.acquire("held", ttl: site.workload.maximumTTL, wait: .forever)
            await locks.close()
            return lease
        }
        let before = try await acquire()
        for host in site.hosts {
            nemesis.note("wipe", host, for: .milliseconds(20))
            world.hosts[host]?.restart(after: .milliseconds(20), keeping: .nothing)
        }
        try await main.sleep(for: .milliseconds(50))
        if world.mutant == .tokensFromZero { try await main.sleep(for: site.workload.maximumTTL * 2) }
        try await site.initialize(
            noting: world.mutant == .tokensFromZero ? .throwAway : world.mutant == .hastyInit ? .lasting : nil)
        _ = try await acquire()
        if before.isValid { world.violate(.tenures, "the new cluster has granted a lock of the lost one") }
        // Clients of the lost cluster must be started again.
        nemesis.note("kill", fleet.members[0].hostName)
        fleet.members[0].kill()
        try await main.sleep(for: .seconds(2))
    }

    private func send(_ command: RedisCommand, to hosts: [String]) async throws {
        for host in hosts { try await main.client(of: host).send(command) }
    }
}
