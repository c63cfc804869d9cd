import HoldfastAgents
import HoldfastBridge
import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime

@testable import HoldfastChaos

/// Clients of the bridge execute orders. Each order is charged under one key, and gets one mail.
final class BridgeTrial: @unchecked Sendable {
    private let site: RunSite
    /// The idempotency keys of the attempts of each step, by the step's run and name.
    private var attempts: [[String]: [String]] = [:]
    private var nemesis: Nemesis?

    init(_ main: Machine) throws { site = try RunSite(main) }

    func run() async throws {
        let runs = site.runs
        let orders = (1...world.draw(1...3)).map { "order-\($0)" }
        try await site.startLockNode()
        for order in orders { try await runs.start("order", "1", id: order) }
        let nemesis = Nemesis(
            [.kill, .pause, .reset, .delay, .cut, .restart], most: world.draw(1...3), gap: 500,
            lease: WorkerProcess.lease, on: Fleet(2, work), from: site.main
        ) { ["store"] }
        self.nemesis = nemesis
        while case let census = try await site.advance(), census.hasLiveRuns || !nemesis.isCalm {
            guard census.hasQuestions, nemesis.isCalm, let open = try? await runs.approvals().first else { continue }
            world.reach("unknown outcome")
            let isSent = attempts[[open.run, "mail"]] != nil
            world.tell("a person finds that the mail of \(open.run) was sent: \(isSent)")
            let decision = RunDecision(isSent ? .settle(result: "done") : .approve(arguments: nil), by: "eve")
            _ = try? await runs.decide(open.id, asked: open.asked, decision)
        }
        nemesis.stop()
        for order in orders {
            let entries = try await site.main.untilAnswered { try await runs.entries(of: order) }
            let results = entries.compactMap { if case .ended(let place, _, _) = $0.event { place } else { nil } }
            let goesOn = entries.dropLast().contains { if case .finished = $0.event { true } else { false } }
            if goesOn || Set(results).count < results.count {
                world.violate(.truth, "the journal of \(order) has two results of a step, or goes on after its end")
            }
            let end = try await site.main.untilAnswered { try await runs.end(of: order) }
            guard end?.status != .completed || attempts[[order, "mail"]] == nil else { continue }
            world.violate(.progress, "\(order) has not been completed: \(end?.reason ?? "")")
        }
    }

    @Sendable private func work(_ machine: Machine) async throws {
        let servers = BridgeServers {
            guard let locks = try await RunSite.connectLocks(from: machine) else { throw Unexpected("no lock node") }
            return locks
        } runs: {
            AgentRuns(try machine.client(of: "store", scripts: JobScripts.all))
        } witness: { runs, servers in
            var runs = runs
            runs.locks = try await servers.locks()
            runs.witness = EffectWitness(locks: runs.locks)
            return runs
        } monitor: { _, _, _, _, _ in
            throw Unexpected("the client asks for no metrics")
        } erase: { _, _, _, _, _, _ in
            throw Unexpected("the client erases nothing")
        }
        let client = ScriptedClient(on: machine, perform: perform)
        if world.oneIn(4) {
            world.after(world.milliseconds(0...100)) { [self] in
                guard let nemesis, !machine.isDead else { return }
                client.pause(until: nemesis.note("client paused", machine.hostName, for: world.milliseconds(1...5000)))
            }
        }
        let executor = machine.makeStrand().executor
        try await client.serve(
            BridgeSession(servers: servers, release: "", person: "eve", executor: executor, runtime: machine))
    }

    private func perform(_ step: String, of run: String, key: String) {
        world.tell("\(world.current?.hostName ?? "") makes \(step) of \(run) under \(key)")
        let earlier = attempts[[run, step]] ?? []
        attempts[[run, step]] = earlier + [key]
        if step == "mail" && !earlier.isEmpty || step != "price" && earlier.contains(where: { $0 != key }) {
            world.violate(.once, "\(step) of \(run) has happened under \(earlier + [key])")
        }
    }
}
