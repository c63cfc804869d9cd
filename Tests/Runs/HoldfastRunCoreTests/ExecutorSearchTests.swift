import HoldfastRuntime
import TestTags
import Testing

@testable import HoldfastRunCore

/// Drives the ``ExecutorStateMachine`` without a server. Workers die, stop, are cut off and lose the run, while people
/// approve, cancel and throw a switch.
@Suite struct ExecutorSearchTests {
    /// - Returns: the promise that the history has broken.
    private func trial(_ seed: UInt64, _ mutant: ExecutorWorker.Mutant? = nil) -> String? {
        do { try execute(ExecutorWorld(seed: seed), mutant) } catch {
            return (error as? ExecutorWorld.Broken)?.promise ?? "\(error)"
        }
        return nil
    }

    private func execute(_ world: ExecutorWorld, _ mutant: ExecutorWorker.Mutant?) throws {
        for _ in 0..<100 {
            var worker = ExecutorWorker(in: world, mutant)
            let outcome: ExecutorStateMachine.Outcome
            do { outcome = try worker.execute() } catch is ExecutorWorker.Gone { continue }
            switch outcome {
            case .cancelled: return try world.require(world.isCancelled, "only a person cancels")
            case .ended: return try judgeEnd(world)
            case .left(.waiting):
                if world.help() { continue }
                let pause = worker.due.map { $0.microseconds - world.wallTime.microseconds } ?? .max
                try world.require(pause < 3_600_000_000, "a run that waits is woken")
                world.sleep(until: world.now.advanced(by: .microseconds(pause)))
            case .left, .timeUp: continue
            }
        }
        try world.require(false, "the run ends")
    }

    private func judgeEnd(_ world: ExecutorWorld) throws {
        for (index, call) in world.table.current.enumerated() {
            let hasActed = world.effects[index] != nil
            if case .succeeded = call.outcome {
                try world.require(hasActed || world.calls[index].effect == .pure, "a result has its effect")
            } else {
                try world.require(call.isWithdrawn && !hasActed, "only a cancelled step fails, and it has no effect")
            }
        }
    }

    @Test func eachPromiseHolds() throws {
        for seed in UInt64(1)...2000 { try #require(trial(seed) == nil, "seed \(seed)") }
    }

    @Test(.lane(.slow), arguments: UInt64(0)..<4) func eachPromiseHoldsIn100000Histories(quarter: UInt64) throws {
        for seed in (quarter * 25_000 + 1)...(quarter + 1) * 25_000 { try #require(trial(seed) == nil, "seed \(seed)") }
    }

    @Test(arguments: ExecutorWorker.Mutant.allCases) func eachRuleIsNeeded(mutant: ExecutorWorker.Mutant) {
        #expect((UInt64(1)...2000).contains { trial($0, mutant) != nil })
    }

    /// The last write stands for that of the run's next step or end, which takes the result along.
    @Test(arguments: [
        (ToolEffect.pure, false, ["journal"]), (.idempotent, false, ["journal", "witness", "journal"]),
        (.idempotent, true, ["check", "journal", "witness", "journal"]),
    ])
    func roundTripsOfAStep(effect: ToolEffect, needsCheck: Bool, wanted: [String]) throws {
        var worker = ExecutorWorker(in: ExecutorWorld(ExecutorWorld.Call(effect: effect, needsCheck: needsCheck)))
        #expect(try worker.execute() == .ended)
        #expect(worker.roundTrips == wanted)
    }
}
