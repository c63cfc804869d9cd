import Foundation
import HoldfastAgents
import HoldfastRuntime
import HoldfastWorkflows
import Synchronization
import TestWorld
import Testing

/// Interrupts and replays seeded workflows with tasks. `HOLDFAST_SEEDS` says how many, and `HOLDFAST_SEED` the first.
@Suite("Code with tasks sees the same in every execution", .timeLimit(.minutes(30))) struct ReplaySearchTests {
    private static func variable(_ name: String) -> UInt64? {
        ProcessInfo.processInfo.environment[name].flatMap { UInt64($0) }
    }

    @Test func search() async throws {
        let first = Self.variable("HOLDFAST_SEED") ?? 1
        let count = Self.variable("HOLDFAST_SEEDS") ?? 25
        try await WorkflowFixture.with { fixture in
            var executions = 0
            for seed in first..<first + count { executions += try await Trial(seed: seed).check(on: fixture.runs) }
            print("\(count) workflows were executed \(executions) times.")
        }
    }
}

private final class Trial: Sendable {
    private struct State {
        var random: SeededGenerator
        var attempts = 0
        /// The paths of the steps by their idempotency keys.
        var paths: [String: Set<String>] = [:]
        var interruptions = 2
        var worker: Task<RunInfo, any Error>?
    }

    private let id: String
    private let program: RandomProgram
    private let state: Mutex<State>
    private let traces = Log<Log<String>>()

    init(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        id = "seed-\(seed)"
        program = .catching(RandomProgram(depth: 3, &random))
        state = Mutex(State(random: random))
    }

    private var workflow: Workflow<String, String> {
        Workflow("random") { [self] run, _ in
            let trace = Log<String>()
            traces.add(trace)
            let world = RandomProgram.World(run: run, trace: trace) { try await self.attempt($0, $1) }
            return try await program.execute(at: "0", in: world)
        }
    }

    /// - Returns: how often the code was executed.
    func check(on runs: AgentRuns) async throws -> Int {
        try await runs.start(workflow, "go", id: id)
        var status = RunStatus.queued
        while !status.isOver {
            let worker = Task { try await runs.resume(id, workflow) }
            state.withLock { $0.worker = worker }
            do { status = try await worker.value.status } catch  where worker.isCancelled { continue }
            let open = try await runs.approvals(of: id)
            guard let question = state.withLock({ open.randomElement(using: &$0.random) }) else { continue }
            try await runs.decide(question.id, RunDecision(.approve(arguments: nil), by: "eve"))
        }
        let end = try #require(try await runs.end(of: id))
        let note = Comment(rawValue: "\(id): \(end.reason)\n\(program)")
        try #require(end.status == .completed, note)
        let last = try #require(traces.all.last).all
        let misfit = try await runs.replay(id, try await runs.entries(of: id), with: workflow.program)
        #expect(misfit == nil, note)
        #expect(traces.all.last?.all == last, note)
        #expect(last.last == "0 returns \(end.text ?? "")", note)
        #expect(!last.contains { $0.contains("SWAPPED") }, note)
        for trace in traces.all {
            #expect(last.starts(with: trace.all.prefix { $0 != RandomProgram.halt }), note)
        }
        let paths = state.withLock { $0.paths }
        #expect(paths.values.allSatisfy { $0.count == 1 } && Set(paths.values).count == paths.count, note)
        return traces.all.count
    }

    private func attempt(_ path: String, _ context: ToolContext) async throws -> Int {
        let (number, delay, worker) = state.withLock { state in
            state.attempts += 1
            state.paths[context.idempotencyKey, default: []].insert(path)
            let isInterrupted = state.interruptions > 0 && Int.random(in: 0..<6, using: &state.random) == 0
            if isInterrupted { state.interruptions -= 1 }
            return (state.attempts, Int.random(in: 0...3, using: &state.random), isInterrupted ? state.worker : nil)
        }
        worker?.cancel()
        try await Task.sleep(for: .milliseconds(delay))
        return number
    }
}
