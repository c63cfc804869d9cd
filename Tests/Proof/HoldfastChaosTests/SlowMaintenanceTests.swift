import HoldfastChaos
import HoldfastHistory
import TestTags
import Testing

/// One seed of the scenario in which an operator maintains the lock nodes. `scripts/chaos.sh maintenance` runs 50.
@Suite(.serialized, .timeLimit(.minutes(4)), .lane(.slow)) struct SlowMaintenanceTests {
    private func run(only steps: [FaultSpec.Kind]? = nil, mutant: Mutant? = nil) async throws -> ChaosResult {
        var scenario = try Scenario(file: ChaosProgram.scenario("maintenance"))
        if let steps { scenario.faults.removeAll { !steps.contains($0.kind) } }
        var options = ChaosOptions(program: try ChaosProgram.path())
        options.mutant = mutant
        return try await ChaosRun(scenario, options).run().result
    }

    @Test func aLeaderSurvivesAllButTheMove() async throws {
        let result = try await run()
        #expect(result.verdict == .valid, "\(result.judgements.filter { $0.verdict != .valid })")
        #expect(result.judgement(LeaderCheck.guarantee)?.figure("leases ended by a move") == 1)
    }

    @Test func withoutRestoredLeasesTheDoctorNeverAllowsTheNextStep() async throws {
        let result = try await run(only: [.reboot, .move], mutant: .restoreOff)
        let finding = try #require(result.judgement(MaintenanceStepCheck.guarantee)?.violations.first)
        #expect(finding.sentence.hasPrefix("the doctor did not allow 'move all nodes'"))
        // The operator has stopped in time.
        #expect(result.judgement(LeaderCheck.guarantee)?.verdict == .valid)
    }

    @Test func withoutRepeatedReleasesAStallBlocksFreeLocks() async throws {
        let result = try await run(only: [.freeze], mutant: .releaseOnce)
        #expect(result.judgement(FreeLockCheck.guarantee)?.verdict == .invalid)
    }
}
