import Checkout
import Foundation
import HoldfastAgents
import HoldfastJobs
import HoldfastLocks
import HoldfastTesting
import HoldfastWorkflows
import TestWorld
import Testing

/// Tests/Conformance/README.md describes the scenarios.
@Suite("The scenarios that Python's workflows pass too", .timeLimit(.minutes(3))) struct ConformanceTests {
    private struct Instruction: Decodable {
        enum Kind: String, Decodable {
            case step, read, refuse, wait, start, enqueue, count, lock, retry, together, scope, cleanup
        }

        enum LockForm: String, Decodable {
            case exclusive, shared, reentrant, limited, slot, leader
        }

        let `do`: Kind
        let form: LockForm?
        let inStep: Bool?
        let name: String?
        let with: String?
        let undo: Bool?
        let body: [Instruction]?
    }

    private struct Scenario: Decodable {
        let rule: String
        let code: [Instruction]
        let replay: [Instruction]?
        let lockTakenDuring: String?
        let lockReadDuring: String?
        let callerHoldsLock: Bool?
        let end: String
        let effects: [String]
        let runs: Int?
        let jobs: Int?
    }

    private struct Player {
        let cluster: TestCluster
        let id: String
        let effects = Log<String>()

        func play(_ code: [Instruction], in run: WorkflowRun) async throws {
            let act: @Sendable (String, ToolContext) -> String = { argument, _ in
                effects.add(argument)
                return argument
            }
            for instruction in code {
                let name = instruction.name ?? ""
                let argument = instruction.with ?? ""
                let body = instruction.body ?? []
                switch instruction.do {
                case .step where instruction.undo == true:
                    try await run.step(name, with: argument, act) { result, _ in effects.add("undo \(result)") }
                case .step: try await run.step(name, with: argument, act)
                case .read: try await run.step(name, .pure) { 0 }
                case .refuse: try await run.step(name) { () -> Int in throw ToolError.refused("sold out") }
                case .wait: _ = try await run.ask(name, about: 0)
                case .start: try await cluster.runs.start("\(id)-other", "7")
                case .enqueue: try await cluster.queue(id).enqueue("mail.send", 7)
                case .count:
                    let count = try await cluster.runs.list().count { $0.agent == "\(id)-other" }
                    try await run.step(name, with: "\(count)", act)
                case .together:
                    try await withThrowingDiscardingTaskGroup { group in
                        for one in body { group.addTask { try await play([one], in: run) } }
                    }
                case .scope: try await run.withReadScope { try await play(body, in: run) }
                case .cleanup:
                    try await run.withCleanup {
                        try await play(body, in: run)
                    } cleanup: {
                        try await run.step(name, with: argument, act)
                    }
                case .lock where instruction.inStep == true:
                    try await run.step(name) { () async throws -> Int in
                        try await hold(instruction.form ?? .exclusive) { effects.add(argument) }
                        return 0
                    }
                case .lock: try await hold(instruction.form ?? .exclusive) { try await play(body, in: run) }
                case .retry: while (try? await play(body, in: run)) == nil {}
                }
            }
        }

        func hold(_ form: Instruction.LockForm, _ body: @escaping @Sendable () async throws -> Void) async throws {
            let locks = cluster.locks
            switch form {
            case .exclusive: try await locks.withLock(id) { _ in try await body() }
            case .shared: try await locks.withSharedLock(id) { _ in try await body() }
            case .reentrant: try await locks.withLock(id, reentrant: true) { _ in try await body() }
            case .limited: try await locks.withLock(id, holdAtMost: .seconds(600)) { _ in try await body() }
            case .slot: try await locks.withSlot(of: id, slots: 2) { _ in try await body() }
            case .leader: try await Election(id, on: locks).lead { _ in try await body() }
            }
        }

        func end(of scenario: Scenario, _ code: [Instruction]) async throws -> String {
            let workflow = Workflow(id) { (run, _: String) in try await play(code, in: run) }
            let execute: @Sendable () async throws -> Void = { _ = try await cluster.runs.run(workflow, "go", id: id) }
            do {
                if scenario.callerHoldsLock == true { try await hold(.exclusive, execute) } else { try await execute() }
            } catch { return Self.end("\(error)") }
            if let end = try await cluster.runs.end(of: id) { return Self.end(end.reason) }
            let open = try #require(try await cluster.runs.approvals(of: id).first)
            if open.question.tool == scenario.lockTakenDuring { try await hold(.exclusive) {} }
            if open.question.tool == scenario.lockReadDuring { try await hold(.shared) {} }
            try await cluster.runs.decide(open.id, RunDecision(.approve(arguments: nil), by: "eve"))
            return try await end(of: scenario, scenario.replay ?? code)
        }

        private static func end(_ reason: String) -> String {
            let signs = ["was free while the run waited": "gap", "has changed since": "changed", "sold out": "refused"]
            return signs.first { reason.contains($0.key) }?.value ?? reason
        }
    }

    @Test func eachScenarioHasItsResult() async throws {
        let file = try Data(contentsOf: Checkout.root.appending(path: "Tests/Conformance/workflows.json"))
        let scenarios = try JSONDecoder().decode([Scenario].self, from: file)
        try await TestCluster.with { cluster in
            for (number, scenario) in scenarios.enumerated() {
                let player = Player(cluster: cluster, id: "s\(number)")
                let rule = Comment(rawValue: scenario.rule)
                let end = try await player.end(of: scenario, scenario.code)
                let runs = try await cluster.runs.list().count { $0.agent == "\(player.id)-other" }
                let jobs = try await cluster.queue(player.id).counts().queued
                #expect(end == scenario.end, rule)
                #expect(player.effects.all == scenario.effects, rule)
                #expect(runs == scenario.runs ?? 0, rule)
                #expect(jobs == scenario.jobs ?? 0, rule)
            }
        }
    }
}
