import Testing

@testable import HoldfastLocks

struct RepairPlanTests {
    private func token(_ number: Int64) -> FencingToken { FencingToken(rawValue: number) }

    @Test func aLeaseThatEveryNodeHasCostsNoRound() {
        #expect(RepairPlan(level: token(2), lacking: []).step == .done)
    }

    @Test func aNodeIsRestoredOnlyWithALevelThatAMajorityHasStored() {
        var plan = RepairPlan(level: token(2), lacking: [2])
        #expect(plan.step == .restore(level: token(2), nodes: [2]))
        plan.restored(.init(lacking: [2], ahead: token(1026)))
        #expect(plan.step == .raise(to: token(1026)))
        var failed = plan
        failed.raised(isStored: false)
        #expect(failed.step == .done && failed.level == token(2))
        plan.raised(isStored: true)
        #expect(plan.step == .restore(level: token(1026), nodes: [2]))
        plan.restored(.init())
        #expect(plan.step == .done)
    }

    @Test(arguments: [Int64(1), 2]) func theLevelOutrunsStandbysAndKeepsItsParity(_ first: Int64) {
        var plan = RepairPlan(level: token(first), lacking: [0])
        var counter: Int64 = 10
        while case .restore(let level, _) = plan.step, level.rawValue < counter {
            plan.restored(.init(lacking: [0], ahead: token(counter)))
            plan.raised(isStored: true)
            counter += 2000
        }
        #expect(plan.step != .done && plan.level.rawValue % 2 == first % 2)
    }

    @Test func aNodeThatStaysTakenIsLeftToTheNextRenewal() {
        var plan = RepairPlan(level: token(2), lacking: [0])
        var rounds = 0
        while plan.step != .done {
            plan.restored(.init(lacking: [0]))
            if plan.step == .pause { plan.paused() }
            rounds += 1
        }
        #expect(rounds == 8)
    }
}
