import HoldfastRuntime
import HoldfastValues
import Testing

@testable import HoldfastLocks

@Suite struct ReleaseMachineTests {
    @Test func itWaitsUntilAMajorityIsFree() {
        for (nodes, asked, needed) in [(5, 5, 3), (5, 3, 1), (5, 4, 2), (3, 3, 2), (3, 2, 1), (4, 4, 3), (4, 3, 2)] {
            var machine = ReleaseMachine(Quorum(nodes: nodes), asked: asked)
            #expect(machine.needed == needed)
            for node in 1...needed {
                guard case .done = machine.receive(.answer(code: .done, value: 1), phase: 0, from: node) else {
                    #expect(node < needed)
                    continue
                }
                #expect(node == needed)
            }
        }
    }

    @Test func whereEnoughNeverHadItNobodyIsWaitedFor() {
        #expect(ReleaseMachine(Quorum(nodes: 5), asked: 2).needed == 0)
        #expect(ReleaseMachine(Quorum(nodes: 5), asked: 1).needed < 0)
    }

    @Test func whenAllWhoWereAskedAreAwayItIsOver() {
        var machine = ReleaseMachine(Quorum(nodes: 3), asked: 2)
        guard case .wait = machine.receive(.notVoting, phase: 0, from: 0),
            case .done = machine.receive(.notVoting, phase: 0, from: 1)
        else {
            Issue.record("it waits for nobody")
            return
        }
    }
}
