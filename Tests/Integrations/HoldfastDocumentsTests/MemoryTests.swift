import GRDB
import HoldfastAgents
import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime
import TestWorld
import Testing

@testable import HoldfastDocuments

@Suite("Long-term memory", .timeLimit(.minutes(1))) struct MemoryTests {
    enum Place: CaseIterable { case file, store }

    /// Opens the same facts again, as another process would.
    typealias Open = @Sendable ((any EmbeddingModel)?) async throws -> MemoryStore

    private func withMemory(
        in place: Place, _ body: (Memory, ManualClock, @escaping Open) async throws -> Void
    ) async throws {
        let clock = ManualClock(isRunning: true, date: WallTime(microseconds: 1_000_000_000_000))
        func run(_ open: @escaping Open) async throws {
            try await body(try await open(nil).namespace("customers/ann"), clock, open)
        }
        switch place {
        case .file:
            try await withTemporaryDirectory { directory in
                try await run { try await MemoryStore.open(in: directory, embeddings: $0, runtime: clock) }
            }
        case .store:
            try await StoredFactTests.withClient { client in
                try await run { MemoryStore(StoredFacts(client: client, keys: .standard), $0, clock) }
            }
        }
    }

    @Test(arguments: Place.allCases) func factsAreKeptFoundAndForgotten(in place: Place) async throws {
        try await withMemory(in: place) { memory, clock, open in
            let diet = try await memory.put("diet", "Ann eats no nuts.")
            try await memory.put("phone", "Call after 6 pm.", ttl: .seconds(60))
            #expect(try await memory.get("diet") == diet)
            #expect(try await memory.search("which nuts?").map(\.name) == ["diet"])
            #expect(try await memory.list().map(\.name) == ["diet", "phone"])
            let others = try await open(nil)
            #expect(try await others.namespace("customers/bob").search("nuts").isEmpty)
            #expect(try await others.namespaces() == ["customers/ann"])
            clock.setWallTime(ahead: .seconds(61))
            #expect(try await memory.get("phone") == nil)
            #expect(try await memory.search("call").isEmpty)
            // The name is free again.
            try await memory.put("phone", "Call at noon.")
            #expect(try await memory.delete("diet"))
            #expect(try await memory.delete("diet") == false)
            #expect(try await memory.search("nuts calls").map(\.text) == ["Call at noon."])
        }
    }

    @Test(arguments: Place.allCases) func meaningsAreFoundToo(in place: Place) async throws {
        try await withMemory(in: place) { words, _, open in
            // One fact is older than the model, and one is corrected later.
            let pet = try await words.put("pet", "Ann has a hound.")
            let store = try await open(TestEmbeddings())
            let memory = try store.namespace(words.namespace)
            try await memory.put("drive", "She hates automobiles.")
            #expect(try await memory.search("puppy", limit: 1).map(\.name) == ["pet"])
            try await words.put("pet", "It died.", replacing: pet.revision)
            #expect(try await memory.search("vehicle", limit: 1).map(\.name) == ["drive"])
            #expect(try await memory.search("puppy died", limit: 1).map(\.name) == ["pet"])
            #expect(try await store.namespace("others").search("puppy").isEmpty)
            try await words.delete("drive")
            #expect(try await memory.search("vehicle").map(\.name) == ["pet"])
            guard place == .file else { return }
            let vectors = try await store.file.read { db in try Int.fetchOne(db, sql: "SELECT count(*) FROM vector") }
            #expect(vectors == 1)
            // llamafile ignores the name, so another model can answer under it.
            try await store.file.write { db in try db.execute(sql: "UPDATE vector SET value = zeroblob(8)") }
            let error = await #expect(throws: DocumentError.self) { try await memory.search("puppy") }
            #expect(error?.message.contains("gives 4 numbers, but gave 2") == true)
            #expect(try await words.search("puppy").isEmpty)
        }
    }

    /// Two runs have read a fact, and both correct it.
    @Test(arguments: Place.allCases) func noUpdateIsLost(in place: Place) async throws {
        try await withMemory(in: place) { memory, _, _ in
            let old = try await memory.put("diet", "no nuts")
            let first = try await memory.put("diet", "no nuts, no milk", replacing: old.revision)
            let error = await #expect(throws: DocumentError.self) {
                try await memory.put("diet", "no nuts, no eggs", replacing: old.revision)
            }
            #expect(error?.code == .changed && error?.message.contains("no nuts, no milk") == true)
            await #expect(throws: DocumentError.self) { try await memory.put("diet", "anything") }
            await #expect(throws: DocumentError.self) { try await memory.delete("diet", revision: old.revision) }
            #expect(try await memory.get("diet") == first)
        }
    }

    @Test(arguments: Place.allCases) func concurrentUpdatesAllCount(in place: Place) async throws {
        try await withMemory(in: place) { _, _, open in
            try await withThrowingTaskGroup(of: Void.self) { group in
                for _ in 1...4 {
                    group.addTask {
                        let memory = try await open(nil).namespace("n")
                        for _ in 1...10 {
                            try await memory.update("visits") { text in "\((text.flatMap { Int($0) } ?? 0) + 1)" }
                        }
                    }
                }
                try await group.waitForAll()
            }
            let memory = try await open(nil).namespace("n")
            #expect(try await memory.get("visits")?.text == "40")
        }
    }

    /// A run that continues after a crash makes the call again.
    @Test(arguments: Place.allCases) func aRepeatedCallWritesOnce(in place: Place) async throws {
        try await withMemory(in: place) { memory, _, _ in
            let tools = try ToolSet(MemoryTools(memory).all)
            let remember = try #require(tools["remember"])
            let context = ToolContext(runID: "r", step: 1, index: 0)
            let arguments: JSONValue = ["name": "diet", "text": "no nuts"]
            let first = try await remember.call(arguments, context: context)
            try await memory.put("diet", "no nuts, no milk", replacing: first["revision"]?.integer)
            #expect(try await remember.call(arguments, context: context) == first)
            #expect(try await memory.get("diet")?.text == "no nuts, no milk")
            let other = await #expect(throws: DocumentError.self) {
                try await memory.put("diet", "anything", key: context.idempotencyKey)
            }
            #expect(other?.message.contains("was used for another write") == true)
            let next = ToolContext(runID: "r", step: 2, index: 0)
            let refusal = await #expect(throws: ToolError.self) { try await remember.call(arguments, context: next) }
            #expect(refusal?.outcome == .notApplied)
            let recalled = try await tools["recall"]?.call(["about": "nuts"], context: next)
            #expect(recalled?[0]?["text"] == "no nuts, no milk")
            let revision = try #require(recalled?[0]?["revision"])
            let forgotten = try await tools["forget"]?.call(["name": "diet", "revision": revision], context: next)
            #expect(forgotten?["forgotten"] == true)
        }
    }
}
