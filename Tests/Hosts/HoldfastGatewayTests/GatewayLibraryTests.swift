import HoldfastAgents
import HoldfastDocuments
import HoldfastGateway
import HoldfastHTTP
import TestWorld
import Testing

@Suite(.timeLimit(.minutes(1))) struct GatewayLibraryTests {
    @Test func documentsAndFactsAreWrittenAndFound() async throws {
        let directory = try TemporaryDirectory()
        defer { directory.remove() }
        var configuration = GatewayConfiguration()
        configuration.library = DocumentLibrary(directory.path)
        configuration.limits.bodyBytes = 100
        let limits = TokenLimits([.collection: ["manuals"], .memory: ["customer-*"]])
        try await GatewayFixture.with { [configuration] fixture in
            try await fixture.serving(to: ["app": ([.read, .run], limits)], configuration) { (callers) async throws in
                let (app, document) = (callers["app"], "/v1/collections/manuals/documents/a%2Fb.txt")
                let text = JSONValue.string(String(repeating: "The warranty lasts two years. ", count: 10))
                #expect(try await app.send(.put, document, text).json["state"] == "indexed")
                #expect(try await app.send(.put, "/v1/collections/other/documents/a.txt", text).status == 403)
                #expect(try await app.get("/v1/collections").json["collections"] == ["manuals"])
                let found = try await app.get("/v1/collections/manuals/search?q=warranty").json
                #expect(found["passages"]?[0]?["document"] == "a/b.txt")
                #expect(try await app.send(.delete, document).status == 204)
                #expect(try await app.get(document).status == 404)

                let fact = "/v1/memory/customer-7/contact"
                let revision = try #require(try await app.send(.put, fact, ["text": "Phone."]).json["revision"])
                #expect(try await app.send(.put, fact, ["text": "Fax."]).status == 409)
                #expect(try await app.send(.put, fact, ["text": "Mail.", "revision": revision]).status == 200)
                #expect(try await app.get("/v1/memory/customer-7?q=mail").json["facts"]?[0]?["name"] == "contact")
                #expect(try await app.get("/v1/memory/staff").status == 403)
                #expect(try await app.send(.delete, fact).status == 204)
                #expect(try await app.get(fact).status == 404)
            }
        }
    }
}
