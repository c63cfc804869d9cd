import TestTags
import Testing

/// The commands of docs/agent-files/first-agent.md print what the page shows, which includes the number of payments.
@Suite(.timeLimit(.minutes(5)), .tags(.heavy)) struct TutorialTests {
    @Test func eachRunPaysOnce() async throws {
        let session = try await PageSession(page: "docs/agent-files/first-agent.md")
        #expect(session.missingLines == [], "\(session.output)")
        // Two runs wait for a person.
        #expect(session.failures == [77, 77], "\(session.output)")
    }
}
