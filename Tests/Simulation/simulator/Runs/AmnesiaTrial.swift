import HoldfastJobs
import HoldfastRuntime

@testable import HoldfastAgents
@testable import HoldfastRunStore
@testable import HoldfastWorkflows

/// A run pays through a step, a job, a child or a child's job. Then the store loses the end of its log, as in a power
/// failure, and the run must not pay again by itself.
final class AmnesiaTrial: @unchecked Sendable {
    private struct Nothing: Codable {}

    private let site: RunSite
    private let isJob: Bool = world.oneIn(2)
    private let root: String = world.pick(["payer", "parent"])
    private var payments: Int = 0

    init(_ main: Machine) throws { site = try RunSite(main) }

    func run() async throws {
        try await site.startLockNode()
        let (fleet, _) = site.startWorkers(faults: [], work)
        try await finish()
        guard let store = world.hosts["store"] else { return }
        let length = world.draw(0...store.logLength)
        world.tell("the store keeps \(length) of \(store.logLength) bytes of its log, and the workers restart")
        store.restart(after: .milliseconds(50), keeping: .upTo(length))
        for machine in fleet.members { machine.kill() }
        try await site.main.sleep(for: .seconds(1))
        try await finish()
        if payments != 1 { world.violate(.once, "the run has paid \(payments) times") }
    }

    /// Starts the run unless the store has it, and waits until it is over or needs a person.
    private func finish() async throws {
        try await site.main.wait { (try? await site.runs.start(root, "go", id: "r")) != nil }
        while case let census = try await site.advance(), census.hasLiveRuns {
            if census.hasQuestions { return world.reach("unknown outcome") }
        }
    }

    private func pay() -> JSONValue {
        payments += 1
        world.tell("the run pays")
        return "paid"
    }

    @Sendable private func work(_ process: WorkerProcess) async throws {
        guard let locks = try await RunSite.connectLocks(from: process.machine) else { return }
        let hasWitness = world.mutant != .witnessOff
        var runs = AgentRuns(process.client)
        if hasWitness { runs.witness = EffectWitness(locks: locks) }
        let payment: AnyTool =
            isJob
            ? .job(
                name: "pay", description: "", parameters: .object(), function: "pay",
                queue: try Queue("jobs", client: process.client))
            : AnyTool(name: "pay", description: "", effect: .unprotected(onUnknown: .askHuman)) { _, _ in self.pay() }
        let child = AnyTool.agent(name: "child", description: "", agent: "payer", runs: runs)
        let payer = Workflow<String, String>("payer") { run, _ in try await run.call(payment, [:]).text }
        let parent = Workflow<String, String>("parent") { run, _ in try await run.call(child, ["input": "go"]).text }
        var handlers = HandlerRegistry(locks: hasWitness ? locks : nil)
        runs.serve(in: &handlers, workflows: payer, parent)
        handlers.register("pay") { (_: Nothing, _: JobContext) in self.pay() }
        try await process.run(handlers)
    }
}
