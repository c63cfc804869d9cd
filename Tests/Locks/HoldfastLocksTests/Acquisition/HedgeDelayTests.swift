import HoldfastRuntime
import Testing

@testable import HoldfastLocks

@Suite struct HedgeDelayTests {
    @Test func itFollowsTheAttemptsWithinItsBounds() {
        let delay = HedgeDelay(shortest: .milliseconds(2))
        #expect(delay.current(within: .seconds(1)) == HedgeDelay.unknown)
        #expect(delay.current(within: .milliseconds(10)) == .milliseconds(5), "half of what there is")
        for second in 0..<100 { delay.note(.microseconds(200), at: at(second), within: .seconds(1)) }
        #expect(delay.current(within: .seconds(1)) == .milliseconds(2))
        for second in 100..<200 { delay.note(.milliseconds(30), at: at(second), within: .seconds(1)) }
        let slower = delay.current(within: .seconds(1))
        #expect(slower >= .milliseconds(29) && slower < .milliseconds(40), "\(slower)")
    }

    private func at(_ second: Int) -> Instant { Instant(nanoseconds: Int64(second) * 1_000_000_000) }

    @Test func aLongAttemptMakesItLonger() {
        let delay = HedgeDelay(shortest: .milliseconds(2))
        for second in 0..<50 { delay.note(.milliseconds(10), at: at(second), within: .seconds(2)) }
        let before = delay.current(within: .ample)
        delay.note(.seconds(1), at: at(50), within: .seconds(2))
        #expect(delay.current(within: .ample) > before + .milliseconds(500))
    }

    @Test func aSuspendedAttemptTellsNothing() {
        let delay = HedgeDelay(shortest: .milliseconds(2))
        for second in 0..<50 { delay.note(.milliseconds(10), at: at(second), within: .seconds(1)) }
        let before = delay.current(within: .seconds(1))
        delay.note(.seconds(3600), at: at(3650), within: .seconds(1))
        #expect(delay.current(within: .seconds(1)) == before)
    }
}
