import HoldfastRuntime
import TestWorld

@testable import HoldfastAgents
@testable import HoldfastRunStore
@testable import HoldfastWorkflows

/// Interrupts and replays a workflow with tasks. Each execution must see the same results in the same order, and each
/// idempotency key must stay with its step.
final class ReplayTrial: @unchecked Sendable {
    private let site: RunSite
    private let program: RandomProgram = .catching(RandomProgram(depth: 3, &world.random))
    private var traces: [Log<String>] = []
    private var attempts: Int = 0
    /// The paths of the steps by their idempotency keys.
    private var paths: [String: Set<String>] = [:]
    private var interruptions: Int = 2
    private var worker: Task<RunInfo, any Error>?

    init(_ main: Machine) throws { site = try RunSite(main) }

    private var workflow: Workflow<String, String> {
        Workflow("random") { [self] run, _ in
            let trace = Log<String>()
            traces.append(trace)
            let witness = RandomProgram.Witness(run: run, trace: trace) { try await self.attempt($0, $1) }
            return try await program.execute(at: "0", in: witness)
        }
    }

    func run() async throws {
        let runs = site.runs
        world.tell("\(program)")
        try await runs.start(workflow, "go", id: "r")
        var status = RunStatus.queued
        while !status.isOver {
            let worker = Task { try await runs.resume("r", workflow) }
            self.worker = worker
            do { status = try await worker.value.status } catch  where worker.isCancelled { continue }
            guard let question = try await runs.approvals(of: "r").randomElement(using: &world.random) else { continue }
            world.reach("question")
            try await runs.decide(question.id, RunDecision(.approve(arguments: nil), by: "eve"))
        }
        try await judge(runs)
    }

    private func judge(_ runs: AgentRuns) async throws {
        func expect(_ isRight: Bool, else text: @autoclosure () -> String) {
            if !isRight { world.violate(.replay, text()) }
        }
        guard let end = try await runs.end(of: "r"), end.status == .completed, let last = traces.last?.all else {
            return world.violate(.replay, "the run has not completed: \(try await runs.end(of: "r")?.reason ?? "")")
        }
        let misfit = try await runs.replay("r", try await runs.entries(of: "r"), with: workflow.program)
        expect(misfit == nil, else: "the code does not fit its own journal: \(misfit as Any)")
        expect(traces.last?.all == last, else: "the check of the replay has not seen \(last)")
        expect(last.last == "0 returns \(end.text ?? "")", else: "the result is not that of \(last)")
        expect(!last.contains { $0.contains("SWAPPED") }, else: "a step has got another one's result in \(last)")
        for trace in traces.map({ $0.all.prefix { $0 != RandomProgram.halt } }) {
            expect(last.starts(with: trace), else: "one execution has seen \(trace), and the last one \(last)")
        }
        expect(
            paths.values.allSatisfy { $0.count == 1 } && Set(paths.values).count == paths.count,
            else: "an idempotency key has left its step: \(paths)")
    }

    private func attempt(_ path: String, _ context: ToolContext) async throws -> Int {
        attempts += 1
        let number = attempts
        paths[context.idempotencyKey, default: []].insert(path)
        if interruptions > 0, world.oneIn(6) {
            interruptions -= 1
            world.reach("interrupted")
            world.tell("the execution is interrupted in \(path)")
            worker?.cancel()
        }
        try await site.main.sleep(for: world.milliseconds(0...3))
        return number
    }
}
