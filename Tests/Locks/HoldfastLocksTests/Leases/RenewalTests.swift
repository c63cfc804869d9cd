import HoldfastValues
import Testing

@testable import HoldfastLocks

@Suite struct RenewalTests {
    @Test func aRepairedNodeDoesNotCount() {
        var renewal = Renewal(Quorum(nodes: 3))
        #expect(renewal.receive(.renewed) == .wait)
        #expect(renewal.receive(.repaired) == .wait)
        #expect(renewal.receive(.refused(.lostHold)) == .failed(definite: false))
    }

    /// The next round counts the repaired: to wait for the silent one would be in vain.
    @Test func whereRepairsWouldDoASilentNodeIsNotWaitedFor() {
        var renewal = Renewal(Quorum(nodes: 5))
        for answer in [Renewal.Answer.renewed, .repaired, .renewed] { #expect(renewal.receive(answer) == .wait) }
        var early = renewal
        #expect(early.hedge() == .failed(definite: false))
        #expect(early.receive(.renewed) == .wait)
        #expect(renewal.receive(.renewed) == .renewed)
        var poor = Renewal(Quorum(nodes: 5))
        for answer in [Renewal.Answer.renewed, .repaired] { _ = poor.receive(answer) }
        #expect(poor.hedge() == .wait, "the silent ones are needed")
    }

    @Test func aMajorityThatGaveTheLockUpIsDefinite() {
        var renewal = Renewal(Quorum(nodes: 3))
        #expect(renewal.receive(.refused(.lostHold)) == .wait)
        #expect(renewal.receive(.refused(.lostHold)) == .failed(definite: true))
    }

    @Test func aMajorityRenews() {
        var renewal = Renewal(Quorum(nodes: 5))
        _ = renewal.receive(.renewed)
        _ = renewal.receive(.refused(.noAnswer))
        _ = renewal.receive(.renewed)
        #expect(renewal.receive(.renewed) == .renewed)
        #expect(renewal.expire() == .wait)
    }
}
