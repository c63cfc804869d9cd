import Testing

/// The agent of README.md does what the page shows.
@Suite(.timeLimit(.minutes(5))) struct ReadmeAgentTests {
    @Test func itIsKilledAndPaysOnce() async throws {
        let session = try await PageSession(page: "README.md")
        #expect(session.missingLines == [], "\(session.output)")
        #expect(session.failures == [128 + 9], "\(session.output)")
    }
}
