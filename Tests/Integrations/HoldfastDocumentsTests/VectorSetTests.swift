import HoldfastCluster
import HoldfastRedis
import TestWorld
import Testing

@testable import HoldfastDocuments

/// With a server that has no vector sets, which came with Redis 8, the test checks that the error says so.
@Suite("Vectors in Redis", .timeLimit(.minutes(1))) struct VectorSetTests {
    @Test func aVectorSetFindsWhatIsNear() async throws {
        try await withTemporaryCluster(nodes: 0, stores: 1) { cluster in
            let client = RedisClient(try RedisConfiguration(url: cluster.storeURLs[0]))
            let isOld = try await client.pipeline([RedisCommand("VCARD", "none")]).contains { reply in
                if case .failure(let error) = reply { "\(error)".contains("unknown command") } else { false }
            }
            try await withTemporaryDirectory { directory in
                let library = DocumentLibrary(directory) { _ throws(DocumentError) in TestEmbeddings() }
                let pets = try await library.collection(
                    "pets", embeddings: EmbeddingSettings(name: "test"), vectors: RedisVectorSet(client, key: "pets"))
                if isOld {
                    let error = await #expect(throws: DocumentError.self) {
                        try await pets.add(Array("dog".utf8), as: "a")
                    }
                    #expect(error?.message.contains("need Redis 8") == true)
                } else {
                    try await use(pets, client)
                }
            }
            await client.close()
        }
    }

    private func use(_ pets: DocumentCollection, _ client: RedisClient) async throws {
        for (name, text) in [("a", "My hound sleeps."), ("b", "An automobile."), ("c", "Some drizzle")] {
            try await pets.add(Array(text.utf8), as: name)
        }
        #expect(try await pets.search("puppy", limit: 1).map(\.document) == ["a"])
        // The parts of the version before are gone from the set too.
        try await pets.add(Array("A vehicle.".utf8), as: "a")
        #expect(try await client.send(RedisCommand("VCARD", "pets")).integer == 3)
        #expect(Set(try await pets.search("car", limit: 2).map(\.document)) == ["a", "b"])
        try await client.send(RedisCommand("DEL", "pets"))
        #expect(try await pets.search("puppy").isEmpty)
        try await pets.restoreVectors()
        #expect(try await pets.search("weather", limit: 1).map(\.document) == ["c"])
    }
}
