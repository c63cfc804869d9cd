import HoldfastAgents
import HoldfastRuntime
import HoldfastWorkflows
import TestWorld

/// A workflow with tasks, drawn from a seed. Its steps have few names, and end in another order in each execution.
indirect enum RandomProgram: Sendable {
    case step(String, ToolEffect, fails: Bool)
    case pause, question, random
    case all(Int), race
    case sequence([RandomProgram])
    case asyncLet(RandomProgram, RandomProgram)
    /// Takes so many results in the order of their ends, and cancels the other tasks.
    case group([RandomProgram], taking: Int)
    case named(RandomProgram)
    case catching(RandomProgram)
    case cleaning(RandomProgram)

    /// What the code and its steps tell the test.
    struct Witness: Sendable {
        let run: WorkflowRun
        /// Gets what the code sees, in the order in which it sees it.
        let trace: Log<String>
        /// Is called by each attempt with the path of its step, and returns a value that no other attempt returns.
        let attempt: @Sendable (String, ToolContext) async throws -> Int
    }

    /// In a trace, this ends what counts. A group that has its result swallows the halt of its other tasks.
    static let halt = "halt"

    init(depth: Int, _ random: inout SeededGenerator) {
        func draw(_ range: ClosedRange<Int>) -> Int { Int.random(in: range, using: &random) }
        func part() -> RandomProgram { RandomProgram(depth: depth - 1, &random) }
        switch depth == 0 ? draw(0...9) : draw(depth > 2 ? 10...19 : 6...22) {
        case 0...4:
            self = .step(["a", "b"][draw(0...1)], draw(0...1) == 0 ? .pure : .idempotent, fails: draw(0...7) == 0)
        case 5: self = draw(0...1) == 0 ? .pause : .random
        case 6, 7: self = .question
        case 8: self = .all(draw(2...3))
        case 9: self = .race
        case 10...12: self = .sequence((1...draw(2...3)).map { _ in part() })
        case 13...15: self = .asyncLet(part(), part())
        case 16...19:
            let parts = (1...draw(2...3)).map { _ in part() }
            self = .group(parts, taking: draw(0...1) == 0 ? parts.count : 1)
        case 20: self = .named(part())
        case 21: self = .catching(part())
        default: self = .cleaning(part())
        }
    }

    func execute(at path: String, in witness: Witness) async throws -> String {
        let value: String
        do { value = try await result(at: path, in: witness) } catch let failure as StepFailure {
            witness.trace.add("\(path) throws \(failure.message)")
            throw failure
        } catch let pause as WorkflowPause {
            witness.trace.add(Self.halt)
            throw pause
        }
        witness.trace.add("\(path) returns \(value)")
        return value
    }

    private func result(at path: String, in witness: Witness) async throws -> String {
        let run = witness.run
        @Sendable func step(_ name: String, _ effect: ToolEffect, at path: String, fails: Bool = false) -> Step<String>
        {
            Step(name, effect) { context in
                let number = try await witness.attempt(path, context)
                if fails, context.attempt == 1 { throw ToolError.refused(path) }
                return "\(path)=\(number)"
            }
        }
        switch self {
        case .step(let name, let effect, let fails):
            let value = try await run.all([step(name, effect, at: path, fails: fails)])[0]
            return value.hasPrefix("\(path)=") ? value : "SWAPPED \(value)"
        case .pause:
            try await run.pause("a", for: .milliseconds(2))
            return "paused"
        case .question: return "\(try await run.ask("go on", about: path).isApproved)"
        case .random: return "\(try await run.random())"
        case .all(let count):
            return try await run.all((0..<count).map { step("a", .idempotent, at: "\(path).\($0)") }).joined()
        case .race:
            return try await run.race([step("a", .pure, at: "\(path).0"), step("b", .idempotent, at: "\(path).1")])
                .value
        case .sequence(let parts):
            var values = ""
            for (index, part) in parts.enumerated() {
                values += try await part.execute(at: "\(path).\(index)", in: witness)
            }
            return values
        case .asyncLet(let first, let second):
            async let left = first.execute(at: "\(path).0", in: witness)
            async let right = second.execute(at: "\(path).1", in: witness)
            return try await left + right
        case .group(let parts, let count):
            return try await withThrowingTaskGroup(of: String.self) { group in
                for (index, part) in parts.enumerated() {
                    group.addTask { try await part.execute(at: "\(path).\(index)", in: witness) }
                }
                var values = ""
                for _ in 0..<count { values += try await group.next() ?? "" }
                group.cancelAll()
                return values
            }
        case .named(let part):
            return try await run.branch(path) { try await part.execute(at: "\(path).0", in: witness) }
        case .catching(let part):
            do { return try await part.execute(at: "\(path).0", in: witness) } catch is StepFailure { return "caught" }
        case .cleaning(let part):
            return try await run.withCleanup {
                try await part.execute(at: "\(path).0", in: witness)
            } cleanup: {
                _ = try await RandomProgram.step("b", .idempotent, fails: false).execute(at: "\(path).1", in: witness)
            }
        }
    }
}
