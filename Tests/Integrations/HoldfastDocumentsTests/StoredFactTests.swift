import HoldfastAgents
import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime
import RedisFixture
import TestWorld
import Testing

@testable import HoldfastDocuments

/// ``MemoryTests`` has what holds for files too.
@Suite("Facts in the store", .timeLimit(.minutes(1))) struct StoredFactTests {
    static func withClient(_ body: (RedisClient) async throws -> Void) async throws {
        try await RedisServer.with { server in
            let client = RedisClient(server.configuration)
            let result: Result<Void, any Error>
            do { result = .success(try await body(client)) } catch { result = .failure(error) }
            await client.close()
            try result.get()
        }
    }

    @Test func anErasureLeavesNoKeyOfTheFacts() async throws {
        try await Self.withClient { client in
            let store = MemoryStore(client, keys: try RQKeys(prefix: "{p}"), embeddings: TestEmbeddings())
            let (memory, ann) = (try store.namespace("ann"), RunOwner.context(name: "customer", value: "ann"))
            for number in 1...150 {
                _ = try await memory.put(
                    "f\(number)", "a dog", replacing: nil, ttl: .seconds(3600), key: nil, for: [ann, .thread("t")])
            }
            // The correction may keep her words.
            try await memory.update("f1") { "\($0 ?? "") and a car" }
            try await store.namespace("whole").put("a", "b")
            #expect(try await memory.search("vehicle", limit: 1).map(\.name) == ["f1"])
            #expect(try await store.erase(ann, namespaces: ["whole"]) == 151)
            #expect(try await client.send(RedisCommand("KEYS", "*")).array?.map(\.text) == ["{p}:hf:facts:revision"])
        }
    }

    @Test func rareWordsAreFoundAmongManyFacts() async throws {
        try await Self.withClient { client in
            let memory = try MemoryStore(client).namespace("all")
            try await withThrowingTaskGroup(of: Fact.self) { group in
                for number in 1...1200 { group.addTask { try await memory.put("a\(number)", "The customer pays.") } }
                for number in 1...200 { group.addTask { try await memory.put("b\(number)", "Zoë has just called.") } }
                try await group.waitForAll()
            }
            try await memory.put("z", "Zoë is a customer.")
            #expect(try await memory.search("customers named zoe", limit: 1).map(\.name) == ["z"])
            #expect(try await memory.search("\"a customer\"").map(\.name) == ["z"])
            #expect(try await memory.list(after: "b98", limit: 5).map(\.name) == ["b99", "z"])
        }
    }

    @Test func eachFactOfAFileIsCopiedOnce() async throws {
        try await withTemporaryDirectory { directory in
            try await Self.withClient { client in
                let file = try await MemoryStore.open(in: directory + "/a").namespace("n")
                let diet = try await file.put(
                    "diet", "no nuts", replacing: nil, ttl: nil, key: "k", for: [.thread("t")])
                let pet = try await file.put("pet", "a dog", ttl: .seconds(3600))
                let store = MemoryStore(client)
                let memory = try store.namespace("n")
                #expect(try await store.copyFacts(from: directory + "/a") == 2)
                #expect(try await memory.list() == [diet, pet])
                #expect(try await memory.put("diet", "no nuts", key: "k").revision == diet.revision)
                #expect(try await memory.put("new", "x").revision > pet.revision)

                try await memory.delete("pet")
                try await file.put("phone", "after six")
                #expect(try await store.copyFacts(from: directory + "/a") == 1)
                #expect(try await memory.get("pet") == nil)

                // Another machine has another text under the same name.
                try await MemoryStore.open(in: directory + "/b").namespace("n").put("diet", "no milk")
                #expect(try await store.copyFacts(from: directory + "/b") == 1)
                #expect(try await Set(memory.search("diet").map(\.text)) == ["no nuts", "no milk"])
                let erasure = try await AgentRuns(client).erase(.thread("t"), libraries: [directory + "/a"])
                #expect(erasure.facts == 1)
                #expect(try await memory.get("diet") == nil)
                #expect(try await file.get("diet") == nil)
            }
        }
    }
}
