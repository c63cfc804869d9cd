import HoldfastChaos
import HoldfastHistory
import TestTags
import Testing

/// Short forms of the scenario in which agents race for records. `make chaos` runs the long ones.
@Suite(.serialized, .timeLimit(.minutes(4)), .lane(.heavy)) struct SlowRaceTests {
    private func run(seconds: Int, mutant: Mutant? = nil) async throws -> ChaosResult {
        var scenario = try Scenario(file: ChaosProgram.scenario("races"))
        scenario.budget.seconds = seconds
        // These mutants do harm without a fault.
        if mutant != nil { scenario.faults = [] }
        var options = ChaosOptions(program: try ChaosProgram.path())
        options.mutant = mutant
        return try await ChaosRun(scenario, options).run().result
    }

    @Test func noWriteRestsOnAStaleReadUnderFaults() async throws {
        let result = try await run(seconds: 8)
        // A busy machine may miss a planned fault, which says nothing about the writes.
        let broken = result.judgements.filter { $0.verdict != .valid && $0.guarantee != ChaosResult.faultsHappened }
        #expect(broken.isEmpty, "\(broken)")
        #expect(result.faults.contains { $0.confirmed > 0 })
        #expect(result.occurrences[Occurrence.conflict.rawValue] ?? 0 > 0)
    }

    @Test func withoutVersionsUpdatesAreLost() async throws {
        let result = try await run(seconds: 3, mutant: .versionOff)
        #expect(result.judgement(SerializabilityCheck.guarantee)?.figure("updates lost") ?? 0 > 0)
    }

    @Test func withoutDeclaredReadsWritesAreStaleButNoneIsLost() async throws {
        let judgement = try #require(
            try await run(seconds: 3, mutant: .readsOff).judgement(SerializabilityCheck.guarantee))
        #expect(judgement.verdict == .invalid && judgement.figure("updates lost") == 0)
    }
}
