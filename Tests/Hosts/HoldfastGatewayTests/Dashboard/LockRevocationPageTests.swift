import HoldfastAgents
import HoldfastGateway
import HoldfastHTTP
import HoldfastLocks
import Testing

/// The button that revokes a lock.
@Suite(.serialized, .timeLimit(.minutes(2))) struct LockRevocationPageTests {
    /// Markup, a path and an invisible character.
    private static let name: String = "../a+b%2F\"'><script>evil()</script>\u{200B}"

    /// The hidden fields of a page, as a browser sends them.
    private static func fields(of page: Answer) -> String {
        page.text.matches(of: /<input type="hidden" name="(\w+)" value="([^"]*)">/)
            .map { "\($0.output.1)=\($0.output.2.replacing("%", with: "%25"))" }.joined(separator: "&")
    }

    private static func revoked(_ fixture: GatewayFixture) async throws -> [Bool] {
        await fixture.locks.holders(of: try LockName(name)).locks.map(\.isRevoked)
    }

    @Test func anOperatorRevokesAfterAConfirmation() async throws {
        try await GatewayFixture.with { fixture in
            let lease = try await fixture.locks.acquire(try LockName(Self.name), ttl: .seconds(50))
            let rights: [String: GatewayFixture.Rights] = [
                "ann": ([.read, .operate], TokenLimits()), "bob": ([.read], TokenLimits()),
            ]
            try await fixture.serving(to: rights) { (callers) async throws in
                let read = try await callers["bob"].get("/locks").text
                #expect(read.contains("evil()") && !read.contains("/locks/revoke") && !read.contains(lease.owner))
                let ann = callers["ann"]
                let question = try await ann.form("/locks/revoke", Self.fields(of: try await ann.get("/locks")))
                #expect(question.status == 200 && question.text.contains("Nothing has changed yet."))
                #expect(question.text.contains("evil()") && !question.text.contains("<script>"))
                let confirmed = Self.fields(of: question) + "&confirmed=1"
                let foreign = ann.with("Origin", "https://elsewhere.example")
                #expect(try await foreign.form("/locks/revoke", confirmed).status == 403)
                #expect(try await callers["bob"].form("/locks/revoke", confirmed).status == 403)
                #expect(try await Self.revoked(fixture) == [false])

                #expect(try await ann.form("/locks/revoke", confirmed).status < 400)
                #expect(try await Self.revoked(fixture) == [true])
                let after = try await ann.get("/locks").text
                #expect(after.contains(">revoked<") && !after.contains("/locks/revoke"))
            }
            await fixture.locks.release(lease)
        }
    }

    @Test func aLaterHolderIsNotRevoked() async throws {
        try await GatewayFixture.with { fixture in
            try await fixture.serving { client in
                let shown = try await fixture.locks.acquire(try LockName(Self.name), ttl: .seconds(50))
                let confirmed = Self.fields(of: try await client.get("/locks")) + "&confirmed=1"
                await fixture.locks.release(shown)
                let later = try await fixture.locks.acquire(shown.name, ttl: .seconds(50), wait: .upTo(.seconds(60)))
                let answer = try await client.form("/locks/revoke", confirmed)
                #expect(answer.status == 409 && answer.text.contains("nothing was revoked"))
                #expect(try await !Self.revoked(fixture).contains(true))
                await fixture.locks.release(later)
            }
        }
    }
}
