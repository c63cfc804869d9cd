import HoldfastAgents
import HoldfastRuntime

/// Runs one race to its end, and answers its questions.
struct RaceTrial: Sendable {
    private let site: RunSite
    private let outside: RaceWorld = .init()

    init(_ main: Machine) throws { site = try RunSite(main) }

    func run() async throws {
        let runs = site.runs
        try await site.startLockNode()
        for racer in outside.racers {
            world.tell("\(racer)")
            try await runs.start(racer.id, "go", id: racer.id)
        }
        let nemesis = site.startWorkers(faults: [.kill, .pause, .reset, .delay, .cut], work).nemesis
        while case let census = try await site.advance(), census.isBusy || census.hasLiveRuns {
            guard census.hasQuestions, nemesis.isCalm, let open = try await runs.approvals().first else { continue }
            let verdict = outside.verdict(on: open)
            world.tell("a person answers \(open.id): \(verdict)")
            try await runs.decide(open.id, RunDecision(verdict, by: "eve"))
        }
        for racer in outside.racers where outside.effects[racer.id] == nil {
            world.violate(.progress, "\(racer.id) has not written: \(try await runs.end(of: racer.id)?.reason ?? "")")
        }
    }

    @Sendable private func work(_ process: WorkerProcess) async throws {
        var runs = AgentRuns(process.client)
        guard let locks = try await RunSite.connectLocks(from: process.machine) else { return }
        runs.locks = locks
        try await process.run(RaceCast(outside: outside, process: process, runs: runs).handlers)
    }
}
