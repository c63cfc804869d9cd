import Foundation
import HoldfastAgents
import HoldfastHTTP
import HoldfastProcess
import HoldfastRuntime
import RedisFixture
import TestTags
import TestWorld
import Testing

@testable import HoldfastDocuments
@testable import HoldfastPostgres

@Suite("Libraries in PostgreSQL", .timeLimit(.minutes(10)), .lane(.heavy)) struct SlowSharedLibraryTests {
    private static func long(_ word: String, paragraphs: Int = 150) -> [UInt8] {
        Array(
            (1...paragraphs).map { "\(word) \($0) " + String(repeating: "x", count: 1100) }.joined(separator: "\n\n")
                .utf8)
    }

    /// The rows of the tables `part`, `posting`, `term` and `chunk`, and the parts that `total` has counted.
    private func rows(_ collection: DocumentCollection, _ server: PostgresServer) async throws -> [Int64?] {
        let counts = ["part", "posting", "term", "chunk"].map { "(SELECT count(*) FROM \($0))" }.joined(separator: ", ")
        return try server.sql("SET search_path = \(try await collection.id()); SELECT \(counts), parts FROM total")
    }

    @Test func aSharedLibraryAnswersLikeAFile() async throws {
        try await PostgresServer.with { server in
            try await withTemporaryDirectory { directory in
                let library = DocumentLibrary(server.url)
                #expect(try await library.collectionNames().isEmpty)
                let (shared, file) = (
                    try await library.collection("it.s"), try await DocumentLibrary(directory).collection("c")
                )
                let documents: [String: String] = [
                    "/a/valve.md": "# Valves\n\n## Cleaning\n\nRinse the valve daily, and the pump weekly.",
                    "notes.txt": "Nothing of note.\n\nPumps are weighed here, at the café.", "fuel": "氢气是一种清洁的燃料。",
                    "it's \\ \"odd\"'); --": "O'Brien's C:\\path & (a | !b) <-> $1 :* weighs", "empty": "",
                    (1...900).map { "\($0 * 7919 % 9973)" }.joined(): "A long name.",
                    "large": String(repeating: " ", count: (1 << 20) - 4) + "edge",
                ]
                for (name, text) in documents.sorted(by: { $0.key < $1.key }) {
                    let (one, other) = (
                        try await shared.add(Array(text.utf8), as: name), try await file.add(Array(text.utf8), as: name)
                    )
                    #expect(
                        (one.state, one.parts, one.bytes, one.remark) == (
                            .indexed, other.parts, other.bytes, other.remark
                        ))
                }
                for question in [
                    "How much do the pumps weigh?", "rinsing", "valve", "\"the pump\"", "CAFE", "哪种燃料清洁",
                    "o'brien \\ ':*",
                    "edge", "long",
                ] {
                    let found = try await shared.search(question)
                    #expect(!found.isEmpty, "\(question)")
                    #expect(try await Set(found.map(\.place)) == Set(file.search(question).map(\.place)), "\(question)")
                    #expect(try await found.first == file.search(question).first, "\(question)")
                }
                #expect(try await shared.search("pump", in: "notes.txt").map(\.document) == ["notes.txt"])
                for question in ["unheard-of", "\"pump the\"", "", "\0"] {
                    #expect(try await shared.search(question).isEmpty)
                }
                #expect(try await shared.documents().map(\.name) == file.documents().map(\.name))

                await #expect(throws: DocumentError.self) { try await shared.add([0x1F, 0x8B, 8, 0], as: "fuel") }
                #expect(try await shared.document("fuel")?.state == .failed)
                #expect(try await shared.search("燃料").count == 1)
                for name in documents.keys { #expect(try await shared.remove(name)) }
                #expect(try await rows(shared, server) == [0, 0, 0, 0, 0])
                #expect(try library.collections == ["it.s"] && library.remove("it.s") && !library.remove("it.s"))
                let error = await #expect(throws: DocumentError.self) { try await shared.search("pump") }
                #expect(error?.code == .notFound)
            }
        }
    }

    @Test func writersAndReadersDoNotDisturbEachOther() async throws {
        try await PostgresServer.with { server in
            // All make the collection at once, and add the same document and one of their own.
            try await withThrowingTaskGroup(of: Void.self) { group in
                for number in 1...4 {
                    group.addTask { [url = server.url] in
                        let manuals = try await DocumentLibrary(url).collection("manuals")
                        try await manuals.add(Array("old".utf8), as: "own \(number)")
                        do throws(DocumentError) { try await manuals.add(Self.long("old"), as: "a") } catch {
                            if error.code != .superseded { throw error }
                        }
                        _ = try await manuals.remove("own \(number)")
                    }
                }
                try await group.waitForAll()
            }
            let manuals = try await DocumentLibrary(server.url).collection("manuals")
            #expect(try await rows(manuals, server) == [150, 600, 153, 0, 150])
            #expect(try await manuals.upload(Self.long("old"), as: "a").isIndexed)

            // A worker is suspended after its first parts, which no reader sees.
            let upload = try await manuals.upload(Self.long("new"), as: "a").number
            let draft = EditionDraft(upload: upload, document: "a", model: nil)
            let part = Splitter.Part(text: "new half", heading: "")
            _ = try await manuals.storage.write([part], [], to: draft, finishing: nil)
            #expect(try await manuals.search("new \"new half\"").isEmpty)
            #expect(try await manuals.search("old").count == 8)
            // Another one takes over, and what the first one still writes has no effect.
            let other = EditionDraft(upload: upload, document: "a", model: nil)
            _ = try await manuals.storage.write([part], [], to: other, finishing: nil)
            let late = await #expect(throws: DocumentError.self) {
                try await manuals.storage.write([], [], to: draft, finishing: .init(title: nil, remark: nil, parts: 1))
            }
            #expect(late?.code == .superseded)
            #expect(try await manuals.index(upload).parts == 150)
            try await manuals.storage.abandon(draft.edition, of: upload, problem: "too late")
            #expect(try await manuals.search("old half").isEmpty)
            #expect(try await rows(manuals, server) == [150, 600, 153, 0, 150])

            // The two words are each in more parts than a search reads of one word, and together only in a long one.
            for word in ["invoice", "pump"] {
                try await manuals.add(
                    Array(String(repeating: "# T\n\n\(word)\n\n", count: 1100).utf8), as: word + ".md")
            }
            try await manuals.add(Array("The invoice of that pump".utf8), as: "both")
            #expect(try await manuals.search("pump invoice", limit: 100).contains { $0.document == "both" })

            // The server ends all connections, as in a restart.
            try server.sql(
                "SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity "
                    + "WHERE application_name = 'holdfast' AND pid <> pg_backend_pid()"
            )
            #expect(try await manuals.search("new").count == 8)

            try server.sql("CREATE ROLE reader LOGIN PASSWORD 'sesame' IN ROLE pg_read_all_data")
            let readersURL = server.url.replacing(/verify:\w+/, with: "reader:sesame")
            let reader = try await DocumentLibrary(readersURL).collection("manuals")
            #expect(try await reader.search("new").count == 8)
            await #expect(throws: DocumentError.self) { try await reader.remove("a") }

            // A cancellation ends a call that waits for the server.
            let holder = try PostgresConnection(try #require(PostgresURL(server.url)))
            try holder.script("BEGIN; LOCK TABLE \(try await manuals.id()).total")
            await withTaskGroup(of: Void.self) { group in
                group.addTask {
                    let error = await #expect(throws: DocumentError.self) { try await manuals.search("new") }
                    #expect(error?.code == .cancelled)
                }
                try? await eventually { try server.sql("SELECT count(*) FROM pg_locks WHERE NOT granted") == [1] }
                group.cancelAll()
            }
            try holder.script("COMMIT")
        }
    }

    @Test(.enabled("needs micromamba, to install pgvector") { try await PostgresServer.programsWithVectors() != nil })
    func meaningsAreFoundToo() async throws {
        struct Wide: EmbeddingModel {
            let name: String
            let length: Int

            func vectors(for texts: [String]) async throws(DocumentError) -> [[Float]] {
                try await TestEmbeddings().vectors(for: texts).map { $0 + [Float](repeating: 0, count: length - 4) }
            }
        }
        try await PostgresServer.with(programs: try await PostgresServer.programsWithVectors()) { server in
            func collection(_ name: String, _ length: Int) async throws -> DocumentCollection {
                try await DocumentLibrary(server.url) { _ throws(DocumentError) in Wide(name: name, length: length) }
                    .collection("pets", embeddings: EmbeddingSettings(name: name))
            }
            for length in [4, 3072, 4096] {
                let pets = try await collection("model \(length)", length)
                // Vectors of another model say nothing to this one.
                #expect(try await pets.search("puppy").isEmpty)
                for (name, text) in [
                    ("a", "My hound sleeps."), ("b", "An automobile."), ("c", "Drizzle, says the dog"),
                ] {
                    try await pets.add(Array(text.utf8), as: name)
                }
                #expect(try await pets.search("Where is the puppy?").map(\.document) == ["a", "c", "b"])
                #expect(try await pets.search("puppy", in: "b").map(\.document) == ["b"])
            }
            let error = await #expect(throws: DocumentError.self) { try await collection("model 4", 5).search("puppy") }
            #expect(error?.message.contains("gives 5 numbers, but gave 4") == true)
        }
    }

    @Test func workersInOtherFoldersIndexAndSearch() async throws {
        try await PostgresServer.with { server in
            try await Site.with { site in
                let library = "--library \(server.url)"
                try site.agent(
                    "clerk", "tools: [{documents: manuals}]", calls: ("search_manuals", ["question": "pump"]))
                try site.write("a/pump.txt", "Rinse the pump with warm water.")
                try await site.holdfast("documents add manuals pump.txt --detach \(library)")
                try FileManager.default.removeItem(atPath: site.directory + "/a/pump.txt")
                try await site.holdfast("worker documents --documents --burst \(library)", on: "b")
                try await site.runs.start("clerk", "go", id: "r")
                try await site.work(on: "b", library)
                #expect(try await site.results(of: "r").first?[0]?["text"] == "Rinse the pump with warm water.")

                // The example serves the uploads, and only the worker indexes them.
                let store = ["--store", site.storeURL, "--library", server.url]
                var command = Command(Invocation.program, ["worker", "documents", "--documents", "--quiet"] + store)
                command.directory = site.directory + "/b"
                let worker = try await ChildProcess.start(command)
                let example = try await Invocation.run(
                    ["--port", "0", "--no-worker"] + store,
                    program: URL(filePath: Invocation.program).appending(path: "../DocumentQuestions").standardized
                        .path,
                    in: site.directory + "/a")
                worker.signal(.kill)
                _ = await worker.wait()
                #expect(example.output.hasSuffix("Coffee machine K2 > Care > Descaling\n"), "\(example.error)")
            }
        }
    }
}

@Suite("Libraries in PostgreSQL, without a server", .timeLimit(.minutes(1))) struct SharedLibraryAddressTests {
    @Test(arguments: [
        "app:hunter2@127.0.0.1:PORT/a", "127.0.0.1:PORT/a?password=hunter2", "app:hunter2%zz@127.0.0.1:PORT",
    ])
    func noMessageHasThePassword(_ address: String) async throws {
        let library = DocumentLibrary("postgres://" + address.replacing("PORT", with: "\(try freePort())"))
        let error = try #require(await #expect(throws: DocumentError.self) { try await library.collection("c") })
        #expect(error.message.contains("127.0.0.1") && !"\(error) \(library.directory)".contains("hunter2"), "\(error)")
    }

    @Test func aMachineWithoutTheClientIsToldWhatToInstall() {
        let error = #expect(throws: PostgresError.self) { try LibPQ("libpq-missing.so") }
        #expect(error?.code == .missingClient && error?.message.contains("libpq5") == true)
    }
}
