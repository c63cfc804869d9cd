import Testing

/// The first agent of docs/agent-files/writing-a-file.md does what the page shows.
@Suite(.timeLimit(.minutes(5))) struct FirstAgentFileTests {
    @Test func itIsKilledAndPaysOnce() async throws {
        let session = try await PageSession(page: "docs/agent-files/writing-a-file.md")
        #expect(session.missingLines == [], "\(session.output)")
        #expect(session.failures == [128 + 9], "\(session.output)")
    }
}
