import HoldfastRuntime

@testable import HoldfastChaos

/// Short plots that need several faults at the right places, which random faults seldom meet. The seed chooses the
/// plot, and its times.
struct QuorumTrial {
    enum Plot: String, CaseIterable {
        case sharedNodeForgets = "the only shared node forgets"
        case sharedNodeLosesPower = "the only shared node loses the end of its log"
        case twoServers = "two servers have one place"
        case readersMeetFloor = "readers meet a higher floor"
        case crowd = "a crowd waits"
    }

    private let main: Machine

    init(_ main: Machine) { self.main = main }

    func run() async throws {
        let plot = world.pick(Plot.allCases)
        world.tell(plot.rawValue)
        world.reach(plot.rawValue)
        var workload = Workload(plot == .readersMeetFloor ? .readers : .counter)
        workload.lockTTL = .seconds(1)
        workload.keys = plot == .readersMeetFloor ? 2 : 1
        workload.concurrency = plot == .readersMeetFloor ? 3 : 1
        workload.pause = world.milliseconds(plot == .crowd ? 1...20 : 100...300)
        let claimsToSync = plot != .sharedNodeLosesPower || world.mutant == .unsyncedNodeVotes
        let site = try await LockSite(main, workload, nodes: 3, syncsEveryWrite: claimsToSync)
        let fleet = site.startClients(plot == .crowd ? 4 : 2)
        let nemesis = Nemesis([], most: 0, gap: 1, lease: workload.lockTTL, on: fleet, from: main) { site.hosts }
        func restartThirdNode(keeping data: Server.Data) {
            nemesis.note(plot == .sharedNodeLosesPower ? "restart" : "wipe", "node3", for: .milliseconds(50))
            world.hosts["node3"]?.restart(after: .milliseconds(50), keeping: data)
        }
        /// The two clients then have only the third node in common.
        func split(for span: Duration) {
            let end = nemesis.note("ring", "all", for: span)
            for (machine, host) in zip(fleet.members, site.hosts) { machine.cutUntil[host] = end }
        }
        try await main.sleep(for: world.milliseconds(200...600))
        switch plot {
        case .sharedNodeForgets, .sharedNodeLosesPower:
            split(for: .seconds(4))
            for _ in 1...4 {
                let synced = world.hosts["node3"]?.logLength ?? 0
                try await main.sleep(for: world.milliseconds(400...1000))
                restartThirdNode(keeping: plot == .sharedNodeForgets ? .nothing : .upTo(synced))
            }
        case .twoServers:
            nemesis.note("supersede", "node3", for: .seconds(9))
            site.supersede("node3", unknownTo: [fleet.members[0]], in: fleet)
            try await main.sleep(for: workload.maximumTTL + world.milliseconds(1500...3000))
            split(for: .seconds(3))
            try await main.sleep(for: .seconds(2))
        case .readersMeetFloor:
            restartThirdNode(keeping: .nothing)
            try await main.sleep(for: .seconds(8))
        case .crowd:
            nemesis.note("pause", fleet.members[0].hostName, for: .seconds(1))
            fleet.members[0].frozenUntil = world.now + 700_000_000
            try await main.sleep(for: .seconds(1))
        }
        try await main.sleep(for: .seconds(1))
        site.judge(try await site.finish(fleet))
    }
}
