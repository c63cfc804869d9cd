import TestTags
import Testing

/// The commands of docs/tutorial.md print what the page shows, which includes the number of payments.
@Suite(.timeLimit(.minutes(5)), .tags(.slowLoads)) struct TutorialTests {
    @Test func eachRunPaysOnce() async throws {
        let session = try await PageSession(page: "docs/tutorial.md")
        #expect(session.missingLines == [], "\(session.output)")
        // Two runs wait for a person.
        #expect(session.failures == [77, 77], "\(session.output)")
    }
}
