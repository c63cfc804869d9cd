import HoldfastRuntime
import Testing

@testable import HoldfastHTTP

@Suite struct RetryAfterTests {
    @Test func readsSecondsAndDates() {
        let now = WallTime(microseconds: 784_111_770_000_000)  // 1994-11-06 08:49:30
        #expect(RetryAfter.wait("120", now: now) == .seconds(120))
        #expect(RetryAfter.wait("0", now: now) == .zero)
        // RFC 9110 asks a recipient to accept all three forms.
        for date in ["Sun, 06 Nov 1994 08:49:37 GMT", "Sunday, 06-Nov-94 08:49:37 GMT", "Sun Nov  6 08:49:37 1994"] {
            #expect(RetryAfter.wait(date, now: now) == .seconds(7))
        }
        #expect(RetryAfter.wait("Sun, 06 Nov 1994 08:49:07 GMT", now: now) == .zero)
        #expect(RetryAfter.wait("Thu, 29 Feb 1996 00:00:00 GMT", now: now) == .seconds(825_552_000 - 784_111_770))
        #expect(RetryAfter.wait(String(repeating: "9", count: 40), now: now) == .seconds(Int64(Int32.max)))
    }

    @Test(arguments: [
        "", "-1", "1.5", "soon", "Sun, 41 Nov 1994 08:49:37 GMT", "a b c d e f",
    ])
    func refusesTheRest(_ value: String) {
        #expect(RetryAfter.wait(value, now: WallTime(microseconds: 0)) == nil)
    }

    /// Otherwise all tries would be made at once.
    @Test func noTimeIsNoAnswer() {
        let now = WallTime(microseconds: 784_111_770_000_000)
        for value in ["0", "Sun, 06 Nov 1994 08:49:07 GMT"] {
            #expect((["Retry-After": value] as HTTPHeaders).retryPause(now: now) == nil)
        }
        #expect((["Retry-After": "2"] as HTTPHeaders).retryPause(now: now) == .seconds(2))
    }
}
