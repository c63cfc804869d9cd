import HoldfastRedis
import HoldfastValues
import Testing

@testable import HoldfastLocks

@Suite(.timeLimit(.minutes(1))) struct TurnSignalTests {
    private let signal = TurnSignal(Quorum(nodes: 5), NIOTransport().makeStrand())
    private let long = Duration.seconds(3600)

    @Test func everyReportWakesAndOnlyAMajorityCalls() async {
        for node in [0, 0, 1] { signal.report(from: node) }
        #expect(await !signal.wait(atMost: long).isCalled)
        signal.report(from: 4)
        #expect(await signal.wait(atMost: long).isCalled)
    }

    @Test func reportsBeforeAResetDoNotCount() async {
        for node in 0..<3 { signal.report(from: node) }
        signal.reset()
        #expect(await !signal.wait(atMost: .milliseconds(1)).isCalled)
        signal.interrupt()
        #expect(await !signal.wait(atMost: long).isCalled)
    }

    @Test func aCancelledWaiterLeaves() async {
        let waiter = Task { await signal.wait(atMost: long).isCalled }
        waiter.cancel()
        #expect(await !waiter.value)
    }
}
