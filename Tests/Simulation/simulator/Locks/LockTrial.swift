import HoldfastHistory
import HoldfastLocks
import HoldfastRuntime

@testable import HoldfastChaos

/// Clients contend for each kind of lock under all faults, while an operator acts at any moment.
struct LockTrial {
    private enum Act: CaseIterable { case revoke, forget, supersede, move }

    private let main: Machine

    init(_ main: Machine) { self.main = main }

    func run() async throws {
        var workload = Workload(world.pick([.counter, .counter, .readers, .election]))
        workload.lockTTL = .seconds(world.pick([1, 1, 3]))
        workload.keys = world.draw(1...2)
        workload.concurrency = world.draw(1...2)
        workload.pause = world.milliseconds(100...600)
        let site = try await LockSite(main, workload, nodes: world.pick([3, 3, 5]), syncsEveryWrite: !world.oneIn(3))
        let fleet = site.startClients(world.draw(2...4))
        let nemesis = Nemesis(
            Fault.allCases, most: world.draw(1...8), gap: world.pick([300, 1500]), lease: workload.lockTTL, on: fleet,
            from: main, hosts: { site.hosts })
        for act in Act.allCases where world.oneIn(4) {
            try await main.sleep(for: main.jitter(upTo: workload.lockTTL * 2))
            try await perform(act, at: site, fleet, nemesis)
        }
        try await main.sleep(for: workload.lockTTL * 4)
        nemesis.stop()
        try await main.wait { nemesis.isCalm }
        try await recover(site)
        site.judge(try await site.finish(fleet))
    }

    private func perform(_ act: Act, at site: LockSite, _ fleet: Fleet, _ nemesis: Nemesis) async throws {
        let ttl = site.workload.lockTTL
        switch act {
        case .revoke:
            guard let locks = try? await LockCluster.connect(try site.configuration, transport: main, runtime: main)
            else { return }
            nemesis.note("revoke", "counter-1", for: ttl)
            if (try? await locks.revoke(try LockName("counter-1")))?.isEmpty == false { world.reach("revoked") }
            await locks.close()
        case .forget:
            let sweep = try? await LockCluster.forgetIdle(
                try site.configuration, olderThan: .zero, transport: main, runtime: main)
            if sweep?.nodes.contains(where: { $0.forgotten > 0 }) == true { world.reach("counter forgotten") }
        case .supersede:
            let host = world.pick(site.hosts)
            let span = ttl * 6
            let end = nemesis.note("supersede", host, for: span)
            let stragglers = fleet.members.filter { _ in world.oneIn(2) }
            site.supersede(host, unknownTo: stragglers, in: fleet)
            // Two majorities without a common node need this partition.
            let others = site.hosts.filter { $0 != host }
            try await main.sleep(for: site.workload.maximumTTL + main.jitter(upTo: ttl * 3))
            for machine in fleet.members {
                let half = others.count / 2
                let isStraggler = stragglers.contains { $0 === machine }
                for other in isStraggler ? others.prefix(half) : others.suffix(half) { machine.cutUntil[other] = end }
            }
            try await main.sleep(until: Instant(nanoseconds: end))
            for machine in stragglers { machine.staleHosts = [:] }
        case .move:
            try await site.move { nemesis.note("move", "all", for: site.workload.maximumTTL * 2) }
            nemesis.note("move", "all", for: ttl * 2)
            // One client keeps the old list for a while.
            for (place, machine) in fleet.members.enumerated() {
                world.after(place == 0 ? ttl * 2 : .zero) {
                    guard !machine.isDead else { return }
                    nemesis.note("kill", machine.hostName)
                    machine.kill()
                }
            }
            try await main.sleep(for: ttl * 2)
        }
    }

    /// After the last fault a lock must be granted again. That may need the operator if most nodes have lost data.
    private func recover(_ site: LockSite) async throws {
        let calm = world.record.history.count
        func isGranted(within limit: Duration) async throws -> Bool {
            let deadline = main.now.advanced(by: limit)
            func hasGrant() -> Bool {
                world.record.history[calm...].contains { $0.f == HistoryFunction.acquire && $0.type == .ok }
            }
            try await main.wait(every: .milliseconds(200)) { main.now > deadline || hasGrant() }
            return hasGrant()
        }
        let limit = site.workload.maximumTTL * 2 + .seconds(6)
        if try await isGranted(within: limit) { return }
        let losses = world.record.history.filter { ["wipe", "restart", "supersede"].contains($0.value[1].text) }
        // A cluster whose nodes have all lost their record is gone.
        guard try await site.hasRecord() else { return }
        if !losses.isEmpty {
            site.stopReplacedServers()
            try await site.admitMajority()
        }
        if try await !isGranted(within: limit) { world.violate(.progress, "no lock was granted after the last fault") }
    }
}
