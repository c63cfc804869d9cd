import HoldfastRuntime
import HoldfastValues
import Testing

@testable import HoldfastLocks

/// A waiter's decisions.
@Suite struct WaitingTests {
    private let held = LockError.held(name: "n", retryAfter: .seconds(9), nodes: [])
    private let unavailable = LockError.unavailable(name: "n", nodes: [])

    private func at(_ milliseconds: Int64) -> Instant { Instant(nanoseconds: milliseconds * 1_000_000) }

    private func waiting(hasSeveralNames: Bool = false) -> Waiting {
        Waiting(after: held, rank: 7, hasSeveralNames: hasSeveralNames, LockClusterConfiguration(nodes: []))
    }

    @Test func aCallLeadsStraightToAnAttemptUnlessTheTicketIsDue() {
        var waiting = waiting()
        #expect(waiting.queued(.refused(held, isInTheWay: false), at: at(0)) == .listen(.milliseconds(500)))
        #expect(waiting.woke(isCalled: true, at: at(10)) == .attempt)
        #expect(waiting.woke(isCalled: false, at: at(10)) == .queue(rank: 7))
        #expect(waiting.attemptFailed(held, at: at(400)) == .listen(.milliseconds(100)))
        #expect(waiting.woke(isCalled: true, at: at(500)) == .queue(rank: 7))
    }

    @Test func aWaiterWithoutAMajorityLeavesAndKeepsItsRank() {
        var waiting = waiting()
        #expect(waiting.queued(.refused(unavailable, isInTheWay: false), at: at(0)) == .leave(pause: .milliseconds(10)))
        #expect(waiting.drew(.refused(unavailable, isInTheWay: false)) == .leave(pause: .milliseconds(20)))
        #expect(waiting.drew(.agreed(rank: 99)) == .queue(rank: 7))
    }

    @Test func aWaiterThatCannotUseItsTurnGoesToTheEnd() {
        var waiting = waiting()
        #expect(waiting.attemptFailed(unavailable, at: at(0)) == .leave(pause: .milliseconds(10)))
        #expect(waiting.afterLeaving == .draw(recalls: false))
        #expect(waiting.drew(.agreed(rank: 99)) == .queue(rank: 99))
    }

    @Test func theClaimOnAFreeNameDoubles() {
        var waiting = waiting(hasSeveralNames: true)
        var stepsBack: [Int64] = []
        for time in stride(from: Int64(0), to: 20_000, by: 500) {
            guard case .leave = waiting.queued(.refused(held, isInTheWay: true), at: at(time)) else { continue }
            stepsBack.append(time)
            #expect(waiting.drew(.agreed(rank: time)) == .queue(rank: time))
        }
        #expect(stepsBack == [2000, 6500, 15_000])
    }

    private func verdict(_ replies: [NodeReply]) -> LineMachine.Verdict? {
        var machine = LineMachine(Quorum(nodes: 5), name: "n")
        for (node, reply) in replies.enumerated() {
            if case .done(let verdict) = machine.receive(reply, phase: 0, from: node) { return verdict }
        }
        return nil
    }

    @Test func theRankIsTheLargestOfAMajorityOrOneThatWasKept() {
        let proposals: [NodeReply] = [.answer(code: .done, value: 5), .notVoting, .answer(code: .done, value: 9)]
        #expect(verdict(proposals) == nil)
        #expect(verdict(proposals + [.answer(code: .done, value: 6)]) == .agreed(rank: 9))
        #expect(verdict(proposals + [.answer(code: .restored, value: 3)]) == .agreed(rank: 3))
    }

    @Test func aRefusalByAMinorityIsNoSignOfAMajority() {
        let replies: [NodeReply] = [
            .answer(code: .refused, value: 5), .notVoting, .notVoting, .answer(code: .notItsTurn, value: 5),
        ]
        #expect(verdict(replies) == nil)
        guard case .refused(.unavailable, _)? = verdict(replies + [.notVoting]),
            case .refused(.held, _)? = verdict(replies + [.answer(code: .done, value: 0)])
        else {
            Issue.record("the last answer did not decide")
            return
        }
    }
}
