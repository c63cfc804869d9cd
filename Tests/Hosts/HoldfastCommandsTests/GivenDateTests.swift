import HoldfastAgents
import HoldfastRuntime
import Testing

@Suite struct GivenDateTests {
    @Test(arguments: [
        ("2026-12-24T18:00:00Z", 1_798_135_200), ("2026-12-24T18:00:00.5Z", 1_798_135_200.5),
        ("2026-12-24T19:00+01:00", 1_798_135_200), ("2026-12-24 12:30-0530", 1_798_135_200),
        ("2028-02-29T00:00:00Z", 1_835_395_200), ("2026-12-24 18:00 UTC", 1_798_135_200),
        ("2026-12-24 19:00:00 +0100", 1_798_135_200), ("2026-12-24 19:00:00,000+01", 1_798_135_200),
    ])
    func readsTimesWithTheirOffset(_ text: String, _ seconds: Double) {
        #expect(WallTime(rfc3339: text, needsOffset: true)?.seconds == seconds)
    }

    @Test(arguments: [
        "2026-02-30T10:00:00Z", "2026-02-29T10:00:00Z", "2026-12-24T25:00:00Z", "2026-13-01T00:00:00Z",
        "2026-12-24T18:00:00Z tomorrow", "26-12-24T18:00:00Z", "2026-12-24T18:00:00", "2026-12-24T18:00:00 BST",
        "2026-12-24", "", "2026-12-24T１８:00Z",
    ])
    func refusesWhatIsNoTime(_ text: String) { #expect(WallTime(rfc3339: text, needsOffset: true) == nil) }
}
