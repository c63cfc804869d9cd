import HoldfastAgents
import HoldfastRedis
import TestWorld
import Testing

@testable import HoldfastLocks

@Suite("The cost of reads and writes", .timeLimit(.minutes(3))) struct NameCostTests {
    /// The commands from one call to the next, in a run that has read a name. The witness is off, because its marks go
    /// to the same nodes. The first steps also load scripts, so the cheapest step counts.
    private func cost(of names: SharedNames) async throws -> (store: Int?, nodes: Int?) {
        let counts = Log<(store: Int, nodes: Int)>()
        let clock = ManualClock(isRunning: true)
        try await Accounts.with(runtime: clock) { bank in
            let set = bank.set(.idempotent, names) { _ in
                let nodes = bank.locks.nodes.map { Int($0.client.writeCounters.commands) }.reduce(0, +)
                counts.add((Int(bank.runs.client.writeCounters.commands), nodes))
                if counts.all.count < 12 { clock.pause() } else { clock.resume() }
            }
            let agent = try bank.agent([.get()] + (1...12).map { .set($0) }, tools: [bank.get, set])
            var runs = bank.runs
            runs.witness = nil
            let info = try await runs.run(RunRequest(agent: "test", input: "go"), id: "r") { _ in agent }
            #expect(info.status == .completed && bank["a"] == 12)
        }
        let steps = Array(zip(counts.all, counts.all.dropFirst()))
        return (steps.map { $1.store - $0.store }.min(), steps.map { $1.nodes - $0.nodes }.min())
    }

    @Test func aToolThatDeclaresNothingCostsOneCommandAndAsksNoLockNode() async throws {
        let cost = try await cost(of: SharedNames())
        #expect(cost.store == 1 && cost.nodes == 0, "\(cost)")
    }

    /// The lock, the claim, the claim's end and the release go to three nodes at most.
    @Test func aCheckedWriteHasABoundedCost() async throws {
        let cost = try await cost(of: SharedNames(writes: ["account/{account}"]))
        #expect((1...3).contains(cost.store ?? 0) && (8...12).contains(cost.nodes ?? 0), "\(cost)")
    }
}
