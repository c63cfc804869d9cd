import HoldfastRuntime
import TestWorld
import Testing

@testable import HoldfastRunCore

@Suite struct BackOffTests {
    @Test func backOffDoublesUpToItsLongest() {
        let runtime = ManualClock(skipping: .zero, randomBits: .max)
        let policy = CallRetry(base: .seconds(1), longest: .seconds(10))
        let pauses = [1, 2, 3, 4, 5, 1000].map { policy.pause(after: $0, runtime: runtime).milliseconds }
        #expect(pauses == [999, 1999, 3999, 7999, 9999, 9999])
        #expect(policy.pause(after: 3, runtime: ManualClock(randomBits: 0)) == .zero)
    }
}
