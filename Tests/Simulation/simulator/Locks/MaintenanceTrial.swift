import HoldfastHistory
import HoldfastLocks
import HoldfastRuntime

@testable import HoldfastChaos

/// An operator follows the guide: one step after the other, and each only when the doctor allows it. A leader must keep
/// its lease through all of them, and no free lock may stay blocked.
struct MaintenanceTrial {
    enum Step: String, CaseIterable { case reboot, replace, supersede, freeze }

    private let main: Machine

    init(_ main: Machine) { self.main = main }

    func run() async throws {
        var workload = Workload(.leader)
        workload.lockTTL = .seconds(4)
        workload.keys = 1
        workload.pause = .seconds(1)
        let site = try await LockSite(main, workload, nodes: 3, syncsEveryWrite: true)
        let fleet = site.startClients(2)
        let nemesis = Nemesis([], most: 0, gap: 1, lease: workload.lockTTL, on: fleet, from: main) { site.hosts }
        for _ in 1...3 {
            try await main.sleep(for: world.milliseconds(500...2000))
            let check = try await MaintenanceCheck.run(
                try site.configuration, wait: .seconds(30), transport: main, runtime: main)
            if let obstacle = check.obstacle { return world.violate(.progress, "the doctor objects: \(obstacle)") }
            try await perform(world.pick(Step.allCases), at: site, fleet, nemesis)
            try await main.wait { nemesis.isCalm }
        }
        try await main.sleep(for: .seconds(7))
        let history = try await site.finish(fleet)
        world.judge(.tokens, TokenCheck.judge(history))
        world.judge(.tenures, TenureCheck.judge(history))
        world.judge(.leader, LeaderCheck.judge(history, ttl: workload.lockTTL, within: .seconds(5)))
        world.judge(.freeLocks, FreeLockCheck.judge(history, within: .seconds(5)))
    }

    private func perform(_ step: Step, at site: LockSite, _ fleet: Fleet, _ nemesis: Nemesis) async throws {
        let host = world.pick(site.hosts)
        switch step {
        case .reboot, .replace:
            let span = world.milliseconds(step == .reboot ? 4200...4800 : 100...500)
            nemesis.note(step.rawValue, host, for: span)
            world.hosts[host]?.restart(after: span, keeping: step == .reboot ? .all : .nothing)
        case .supersede:
            nemesis.note(step.rawValue, host)
            site.supersede(host, unknownTo: [], in: fleet)
        case .freeze:
            let end = nemesis.note(step.rawValue, "all", for: world.milliseconds(1200...1500))
            for machine in fleet.members {
                for host in site.hosts { machine.cutUntil[host] = end }
            }
        }
    }
}
