import Foundation
import GRDB
import HoldfastAgents
import HoldfastRuntime
import TestTags
import TestWorld
import Testing

@testable import HoldfastDocuments

@Suite("Collections of documents", .timeLimit(.minutes(1))) struct CollectionTests {
    private static let settings = EmbeddingSettings(name: "test")

    private func library(_ directory: String, _ model: TestEmbeddings = TestEmbeddings()) -> DocumentLibrary {
        DocumentLibrary(directory) { _ throws(DocumentError) in model }
    }

    /// Runs `body` with a new collection.
    private func withCollection(_ body: (DocumentCollection) async throws -> Void) async throws {
        try await withTemporaryDirectory { directory in
            try await body(try await library(directory).collection("manuals"))
        }
    }

    private func texts(_ collection: DocumentCollection, _ question: String) async throws -> [String] {
        try await collection.search(question).map(\.text)
    }

    private func rows(_ collection: DocumentCollection) async throws -> [Int] {
        try await collection.file.read { db in
            try ["part", "edition", "vector"].map { try Int.fetchOne(db, sql: "SELECT count(*) FROM \($0)") ?? -1 }
        }
    }

    private static func long(_ word: String, paragraphs: Int = 300) -> [UInt8] {
        Array(
            (1...paragraphs).map { "\(word) \($0) " + String(repeating: "x ", count: 580) }.joined(separator: "\n\n")
                .utf8)
    }

    @Test(.lane(.slow)) func searchCitesItsPlace() async throws {
        try await withCollection { manuals in
            _ = try await manuals.add(
                SampleFiles.pdf(pages: ["Wear gloves", "The pump weighs 12 kg"]), as: "/a/pump.pdf")
            _ = try await manuals.add(Array("# Valves\n\n## Cleaning\n\nRinse the valve daily.".utf8), as: "valve.md")
            _ = try await manuals.add(Array("Nothing of note.\n\nPumps are weighed here.".utf8), as: "notes.txt")
            let found = try await manuals.search("How much do the pumps weigh?")
            #expect(found.map(\.place).prefix(2) == ["pump.pdf, page 2", "notes.txt, line 1"])
            #expect(found.first?.document == "/a/pump.pdf")
            #expect(try await manuals.search("rinsing").map(\.place) == ["valve.md, Valves > Cleaning"])
            #expect(try await manuals.search("pump", in: "notes.txt").map(\.document) == ["notes.txt"])
            // A file's name is found like a heading.
            #expect(try await manuals.search("valve").first?.document == "valve.md")
            #expect(try await manuals.search("\"the pump\"").map(\.document) == ["/a/pump.pdf"])
            #expect(try await manuals.search("unheard-of").isEmpty)
        }
    }

    @Test func aModelReadsAsManyPassagesAsItCan() async throws {
        struct SmallModel: Model {
            func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
                guard case .user(let text)? = request.messages.last, !text.contains("[3]") else {
                    throw .refused(status: 400, message: "the request exceeds the available context size", attempts: 1)
                }
                return ModelResponse(text: "Daily [1].")
            }
        }
        try await withCollection { manuals in
            for number in 1...8 { _ = try await manuals.add(Array("Rinse pump \(number).".utf8), as: "\(number).txt") }
            let best = try await manuals.search("pump")
            #expect(best.count == 8)
            let answer = try await manuals.ask("pump", of: SmallModel())
            #expect(answer?.passages.map(\.document) == best.prefix(2).map(\.document))
        }
    }

    @Test func aNewVersionReplacesTheOldOne() async throws {
        try await withCollection { manuals in
            _ = try await manuals.add(Self.long("old"), as: "a")
            #expect(try await manuals.add(Array("new".utf8), as: "a").parts == 1)
            #expect(try await texts(manuals, "old").isEmpty)
            #expect(try await texts(manuals, "new") == ["new"])
            #expect(try await rows(manuals) == [1, 1, 0])
            #expect(try await manuals.remove("a"))
            #expect(try await manuals.remove("a") == false)
            #expect(try await texts(manuals, "new").isEmpty)
            #expect(try await rows(manuals) == [0, 0, 0])
            // The full-text index has forgotten all of it too.
            let words = try await manuals.file.read { db in
                try Int.fetchOne(db, sql: "SELECT count(*) FROM word WHERE word MATCH 'old OR new OR x'")
            }
            #expect(words == 0)
        }
    }

    @Test func theSameContentIsIndexedOnce() async throws {
        try await withCollection { manuals in
            let first = try await manuals.upload(Array("text".utf8), as: "a")
            #expect(try await manuals.upload(Array("text".utf8), as: "a") == first)
            _ = try await manuals.index(first.number)
            let again = try await manuals.upload(Array("text".utf8), as: "a")
            #expect(again.number == first.number && again.isIndexed)
            #expect(try await manuals.upload(Array("other".utf8), as: "a").number != first.number)
        }
    }

    /// Two processes with the same library, each with a connection of its own.
    @Test func twoWorkersAtOnceIndexADocumentOnce() async throws {
        try await withTemporaryDirectory { directory in
            let content = Self.long("word", paragraphs: 200)
            try await withThrowingTaskGroup(of: Void.self) { group in
                for _ in 1...4 {
                    group.addTask {
                        let manuals = try await library(directory).collection("manuals")
                        do throws(DocumentError) { _ = try await manuals.add(content, as: "a") } catch {
                            if error.code != .superseded { throw error }
                        }
                    }
                }
                try await group.waitForAll()
            }
            let manuals = try await library(directory).collection("manuals")
            #expect(try await manuals.document("a")?.state == .indexed)
            try await manuals.removeWaste()
            #expect(try await rows(manuals) == [200, 1, 0])
        }
    }

    /// Readers see the old version until the new one is complete.
    @Test func readersNeverSeeHalfADocument() async throws {
        try await withTemporaryDirectory { directory in
            let (middle, rest) = (Gate(), Gate())
            let model = TestEmbeddings { number in
                guard number == 3 else { return }
                middle.open()
                try await rest.pass()
            }
            let writer = try await library(directory, model).collection("manuals", embeddings: Self.settings)
            _ = try await writer.add(Array("old hound".utf8), as: "a")
            let reader = try await library(directory).collection("manuals")
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { _ = try await writer.add(Self.long("new hound"), as: "a") }
                try await middle.pass()
                // One batch is written by now.
                #expect(try await rows(reader)[0] == 65)
                #expect(try await reader.search("new dog").map(\.text) == ["old hound"])
                #expect(try await reader.document("a")?.state == .waiting)
                rest.open()
                try await group.waitForAll()
            }
            #expect(try await reader.search("old").allSatisfy { $0.text.hasPrefix("new hound") })
            #expect(try await rows(reader) == [300, 1, 300])
        }
    }

    /// A worker was suspended in the middle, and another one took over. What the first one still writes has no effect.
    @Test func aSuspendedWorkerChangesNothing() async throws {
        try await withTemporaryDirectory { directory in
            let (middle, rest) = (Gate(), Gate())
            let model = TestEmbeddings { number in
                guard number == 2 else { return }
                middle.open()
                try await rest.pass()
            }
            let slow = try await library(directory, model).collection("manuals", embeddings: Self.settings)
            let fast = try await library(directory).collection("manuals")
            let upload = try await slow.upload(Self.long("word"), as: "a")
            try await withThrowingTaskGroup(of: DocumentInfo.self) { group in
                group.addTask { try await slow.index(upload.number) }
                try await middle.pass()
                let info = try await fast.index(upload.number)
                #expect(info.parts == 300)
                rest.open()
                #expect(try await group.next() == info)
            }
            #expect(try await rows(fast) == [300, 1, 300])
        }
    }

    @Test func anOldUploadDoesNotReplaceANewerOne() async throws {
        try await withCollection { manuals in
            let old = try await manuals.upload(Array("old".utf8), as: "a")
            let new = try await manuals.upload(Array("new".utf8), as: "a")
            _ = try await manuals.index(new.number)
            let error = await #expect(throws: DocumentError.self) { try await manuals.index(old.number) }
            #expect(error?.code == .superseded)
            #expect(try await texts(manuals, "new old") == ["new"])
            let gone = try await manuals.upload(Array("gone".utf8), as: "b")
            _ = try await manuals.remove("b")
            await #expect(throws: DocumentError.self) { try await manuals.index(gone.number) }
            #expect(try await manuals.documents().map(\.name) == ["a"])
            let kept = try FileManager.default.contentsOfDirectory(atPath: manuals.uploads)
            #expect(kept.isEmpty, "\(kept)")
        }
    }

    @Test(.lane(.slow)) func aFileThatCannotBeReadIsToldOf() async throws {
        try await withCollection { manuals in
            _ = try await manuals.add(Array("text".utf8), as: "a")
            await #expect(throws: DocumentError.self) { try await manuals.add(SampleFiles.pdf(pages: [""]), as: "a") }
            let info = try #require(try await manuals.document("a"))
            #expect(info.state == .failed && info.problem?.contains("scanned") == true)
            // The version before is still there.
            #expect(try await texts(manuals, "text") == ["text"])
            #expect(try await manuals.add(Array(" ".utf8), as: "b").remark == "there is no text in it")
            #expect(try await manuals.add([], as: "c").remark == "the file is empty")
        }
    }

    @Test func meaningsAreFoundToo() async throws {
        try await withTemporaryDirectory { directory in
            let pets = try await library(directory).collection("pets", embeddings: Self.settings)
            for (name, text) in [
                ("a", "My hound sleeps."), ("b", "An automobile."), ("c", "It will drizzle, says the dog"),
            ] {
                _ = try await pets.add(Array(text.utf8), as: name)
            }
            let found = try await pets.search("Where is the puppy?", limit: 2).map(\.document)
            #expect(Set(found) == ["a", "c"])
            #expect(try await pets.search("dog").first?.document == "c")
            // Vectors of another model say nothing to this one.
            let other = DocumentLibrary(directory) { _ throws(DocumentError) in TestEmbeddings("other") }
            #expect(try await other.collection("pets").search("puppy").isEmpty)
        }
    }

    @Test func languagesWithoutSpacesAreFound() async throws {
        try await withCollection { manuals in
            _ = try await manuals.add(Array("氢气是一种清洁的燃料。".utf8), as: "a")
            _ = try await manuals.add(Array("水泵的压力是四巴。".utf8), as: "b")
            #expect(try await manuals.search("哪种燃料清洁").map(\.document) == ["a"])
            #expect(try await texts(manuals, "压力") == ["水泵的压力是四巴。"])
        }
    }

    @Test func wrongNamesAndForeignFilesAreRefused() async throws {
        try await withTemporaryDirectory { directory in
            for name in ["", "a/b", "..", "a b"] {
                await #expect(throws: DocumentError.self) { try await library(directory).collection(name) }
            }
            let missing = await #expect(throws: DocumentError.self) {
                try await library(directory).collection("manuals", mustExist: true)
            }
            #expect(missing?.code == .notFound)
            let foreign = try DatabaseQueue(path: directory + "/mine.documents")
            try await foreign.write { db in try db.execute(sql: "CREATE TABLE mine (a)") }
            let error = await #expect(throws: DocumentError.self) { try await library(directory).collection("mine") }
            #expect(error?.message.contains("another program") == true)
            try Data("text".utf8).write(to: URL(filePath: directory + "/text.documents"))
            await #expect(throws: DocumentError.self) { try await library(directory).collection("text") }
        }
    }

    @Test(arguments: ["name = 'a'", "is_waste"]) func editionsAreFoundByAnIndex(_ condition: String) async throws {
        try await withTemporaryDirectory { directory in
            let plan: String? = try await DocumentLibrary(directory).collection("c").file.read { db in
                try Row.fetchOne(db, sql: "EXPLAIN QUERY PLAN SELECT id FROM edition WHERE \(condition)")?["detail"]
            }
            #expect(plan?.contains("INDEX") == true)
        }
    }

    @Test func aMailIsReadAgainIfAProgramWasMissing() async throws {
        try await withCollection { manuals in
            _ = try await manuals.add(Array("Oil it.".utf8), as: "a")
            try await manuals.file.write { db in
                try db.execute(sql: "UPDATE document SET remark = ?", arguments: ["soffice \(DocumentParser.absence)"])
            }
            let again = try await manuals.add(Array("Oil it.".utf8), as: "a")
            #expect(again.remark == nil)
        }
    }

    @Test func aFileThatAnotherProcessHasUsedUpIsNotMissed() async throws {
        try await withCollection { manuals in
            let first = try await manuals.upload(Array("Oil it.".utf8), as: "a").number
            try await manuals.index(first)
            #expect(try await manuals.index(first, as: "a").state == .indexed)
            let second = try await manuals.upload([0x1F, 0x8B, 8, 0], as: "a").number
            for (upload, code) in [
                (first, DocumentError.Code.superseded), (second, .unreadable), (second, .unreadable),
            ] {
                let error = await #expect(throws: DocumentError.self) { try await manuals.index(upload, as: "a") }
                #expect(error?.code == code)
            }
        }
    }
}
