import HoldfastMeasurement
import Testing

@Suite struct RatioTests {
    private func verdict(_ old: [Double], _ new: [Double], _ better: Ratio.Direction) -> RatioComparison.Verdict {
        RatioComparison(
            Ratio(load: "a", name: "b", better: better, rounds: new),
            baseline: Ratio(load: "a", name: "b", better: better, rounds: old)
        ).verdict
    }

    @Test func theDirectionDecidesWhatIsWorse() {
        #expect(verdict([99, 100, 101], [79, 80, 81], .higher) == .worse)
        #expect(verdict([99, 100, 101], [79, 80, 81], .lower) == .better)
        #expect(verdict([79, 80, 81], [99, 100, 101], .lower) == .worse)
    }

    @Test func theNoiseOfEitherRunExcusesAChange() {
        #expect(verdict([85, 100, 115], [79, 80, 81], .higher) == .same)
        #expect(verdict([99, 100, 101], [65, 80, 95], .higher) == .same)
        #expect(verdict([100, 100, 100], [95, 95, 95], .higher) == .same, "there is always some noise")
    }

    @Test func muchNoiseDoesNotExcuseEverything() {
        #expect(verdict([50, 100, 150], [5, 10, 15], .higher) == .worse)
        #expect(verdict([1, 1, 1], [0, 0, 0], .higher) == .worse)
        #expect(verdict([0, 0, 0], [0, 0, 0], .higher) == .same)
    }
}
