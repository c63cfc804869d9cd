import Testing

@testable import HoldfastCrashTesting

@Suite("The runs of a crash test")
struct CrashPlanTests {
    private func plan(seed: UInt64, only: [String] = []) throws -> CrashPlan {
        let boundaries = (1...30).flatMap { number in
            [Boundary.Kind.model, .effect].map { Boundary(kind: $0, number: number, title: "") }
        }
        var options = CrashTest.Options()
        (options.seed, options.only) = (seed, only)
        return try CrashPlan(boundaries: boundaries, canCancel: false, hasLookUps: false, options: options)
    }

    @Test func aLongAgentIsSampledByTheSeed() throws {
        let sample = try plan(seed: 1)
        #expect(sample.injections.count == 98)
        #expect(sample.injections.count { $0.boundary?.kind == .effect } == 48)
        #expect(sample.injections.suffix(2).map(\.name) == ["start-twice", "start-again"])
        #expect(sample.omission?.hasPrefix("264 of 362 runs were left out: ") == true)
        #expect(try plan(seed: 1).injections == sample.injections)
        #expect(try plan(seed: 2).injections != sample.injections)
    }

    @Test func anyRunCanBeRepeatedAlone() throws {
        #expect(try plan(seed: 1, only: ["503@effect-29"]).injections.map(\.name) == ["503@effect-29"])
    }

    @Test func nobodyApprovesTheRepetitionOfAnEffectInDoubt() {
        var supervisor = Supervisor(fault: .killAfter, canApprove: true)
        #expect(supervisor.next(after: .init(isWaiting: true)) == .run(.approve))
        #expect(supervisor.next(after: .init(hasSuccess: true)) == .run(.resume))
        #expect(supervisor.next(after: .init(hasRequests: true, fault: .killAfter, isInDoubt: true)) == .run(.resume))
        #expect(supervisor.next(after: .init(isWaiting: true, isInDoubt: true)) == .end(.waiting))
    }

    @Test func aRunIsStuckOnlyAfterALeaseCouldEnd() {
        var supervisor = Supervisor(fault: .killBefore, canApprove: false)
        let steps = (0..<5).map { _ in supervisor.next(after: .init()) }
        let late: Supervisor.Step = .run(.resume, isDelayed: true)
        #expect(steps == [.run(.resume), late, late, late, .end(.unfinished)])
    }
}
