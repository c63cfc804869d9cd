import HoldfastRuntime
import Testing

@testable import HoldfastLocks

@Suite struct RejoinPauseTests {
    @Test func onlyAPromptRequestAfterALongWaitPauses() {
        let (pause, released) = (RejoinPause(), Instant(nanoseconds: 7))
        let end = released.advanced(by: RejoinPause.length)
        pause.released("stock", waited: .milliseconds(2), at: released)
        #expect(pause.end(for: "stock", after: released) == nil)
        pause.released("stock", waited: .milliseconds(40), at: released)
        #expect(pause.end(for: "stock", after: released) == end)
        #expect(pause.end(for: "orders", after: released) == nil)
        #expect(pause.end(for: "stock", after: end) == nil)
    }
}
