import TestWorld
import Foundation
import HoldfastHTTP
import LocalHTTPServer
import Synchronization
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

    @Test func wordsAreFoundWhileTheModelIsDown() async throws {
        try await withTemporaryDirectory { directory in
            let model = TestEmbeddings { if $0 > 1 { throw DocumentError(.service, "down") } }
            let pets = try await DocumentLibrary(directory) { _ throws(DocumentError) in model }
                .collection("pets", embeddings: EmbeddingSettings(name: "test"))
            try await pets.add(Array("dog".utf8), as: "a")
            await #expect(throws: DocumentError.self) { try await pets.search("dog") }
            #expect(try await pets.search("dog", wordsOnly: true).map(\.document) == ["a"])
        }
    }

    @Test func smallBatchesAndErrorsInsideAnswersAreMet() async throws {
        let requests = Log<String>()
        try await LocalHTTPServer.run { request, responder in
            requests.add(request.text)
            if requests.all.count == 1 {
                return try await responder.answer(200, [], #"{"error": {"code": 429}}"#)
            }
            if request.text.matches(of: /"[ae]"/).count > 2 {
                return try await responder.answer(413, [], "over 2")
            }
            try await answerEmbeddings(request, responder)
        } _: { server in
            let client = HTTPClient()
            let vectors = try await OpenAIEmbeddings(name: "m", baseURL: server.url, client: client).vectors(
                for: ["e", "a", "a", "e"])
            await client.close()
            #expect(vectors == [[1, 1], [0, 1], [0, 1], [1, 1]] && requests.all.count == 4)
        }
    }

    @Test func repeatedIndicesKeepTheOrder() async throws {
        try await LocalHTTPServer.run { _, responder in
            let items = (0..<3).map { #"{"index": \#($0 % 2), "embedding": [\#($0 + 1)]}"# }
            try await responder.answer(200, [], #"{"data": [\#(items.joined(separator: ","))]}"#)
        } _: { server in
            let client = HTTPClient()
            let vectors = try await OpenAIEmbeddings(name: "m", baseURL: server.url, client: client).vectors(for: [
                "a", "b", "c",
            ])
            #expect(vectors == [[1], [2], [3]])
            await client.close()
        }
    }

    @Test func vectorsOfZerosAreAskedForAgain() async throws {
        let requests = Mutex(0)
        try await LocalHTTPServer.run { _, responder in
            let number = requests.withLock { count in
                defer { count += 1 }
                return count
            }
            try await responder.answer(200, [], #"{"data": [{"embedding": [1, 0]}, {"embedding": [0, \#(number)]}]}"#)
        } _: { server in
            let client = HTTPClient()
            let vectors = try await OpenAIEmbeddings(name: "m", baseURL: server.url, client: client).vectors(for: [
                "a", "b",
            ])
            await client.close()
            #expect(vectors == [[1, 0], [0, 1]])
        }
    }

    @Test(arguments: [200, 500]) func aServerThatManagesOneTextGetsOneAtATime(_ status: Int) async throws {
        try await LocalHTTPServer.run { request, responder in
            let isMany = request.text.contains(#""e","a""#)
            if isMany { return try await responder.answer(status, [], #"{"data": [{"embedding": [1, 1]}]}"#) }
            try await answerEmbeddings(request, responder)
        } _: { server in
            let client = HTTPClient()
            let model = OpenAIEmbeddings(name: "m", baseURL: server.url, client: client)
            let vectors = try await model.vectors(for: ["e", "a"])
            await client.close()
            #expect(vectors == [[1, 1], [0, 1]])
        }
    }
}
