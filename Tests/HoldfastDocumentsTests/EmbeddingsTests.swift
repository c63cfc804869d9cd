import Foundation
import HoldfastHTTP
import LocalHTTPServer
import Testing

@testable import HoldfastDocuments

@Suite("Embeddings", .timeLimit(.minutes(1))) struct EmbeddingsTests {
    /// llama-server refuses a whole request if one of its texts is too long.
    @Test func aTextThatIsTooLongGetsTheMeanOfItsHalves() async throws {
        let refusal = #"{"error": {"code": 500, "message": "input (540 tokens) is too large to process."}}"#
        try await LocalHTTPServer.run { request, responder in
            if request.text.contains(/\w{5}"[,\]]/) { return try await responder.answer(500, [], refusal) }
            try await answerEmbeddings(request, responder)
        } _: { server in
            let client = HTTPClient()
            let model = OpenAIEmbeddings(name: "m", baseURL: server.url, client: client)
            let vectors = try await model.vectors(for: ["e", "eeeeaaaa", "a"])
            await client.close()
            let mean = zip(Vector.normalized([1, 1]), Vector.normalized([0, 1])).map { ($0 + $1) / 2 }
            #expect(vectors == [[1, 1], mean, [0, 1]])
        }
    }

    /// Azure has a query in its URL, and Gemini leaves out the index 0.
    @Test func otherServersAreUnderstood() async throws {
        try await LocalHTTPServer.run { request, responder in
            #expect(request.path == "/v1/embeddings?api-version=1")
            if request.text.contains("wrong") { return try await responder.answer(401, [], "no such key: secret") }
            try await responder.answer(200, [], #"{"data": [{"index": 1, "embedding": [2]}, {"embedding": [1]}]}"#)
        } _: { server in
            let client = HTTPClient()
            let model = OpenAIEmbeddings(
                name: "m", baseURL: server.url + "/v1?api-version=1", key: "secret\n", client: client)
            let vectors = try await model.vectors(for: ["a", "b"])
            #expect(vectors == [[1], [2]])
            let error = await #expect(throws: DocumentError.self) { try await model.vectors(for: ["wrong"]) }
            #expect(error?.message.hasSuffix("no such key: <API key>") == true)
            await client.close()
        }
    }
}
