import Foundation
import HoldfastAgents
import HoldfastCluster
import HoldfastDocuments
import HoldfastProcess
import HoldfastRedis
import TestTags
import TestWorld
import Testing

@Suite("Workers that share only the store", .timeLimit(.minutes(5)), .lane(.heavy))
struct SlowSeveralMachinesTests {
    @Test func allWorkersHaveTheSameFacts() async throws {
        try await Site.with { site in
            let tools = "tools: [{memory: customers}]"
            try site.agent("write", tools, calls: ("remember", ["name": "diet", "text": "no nuts"]))
            try site.agent(
                "read", tools, calls: ("recall", ["about": "diet"]), ("remember", ["name": "diet", "text": "no milk"]))
            // An earlier release has left this fact on the first machine.
            try await MemoryStore.open(in: site.directory + "/a/.holdfast-library").namespace("customers")
                .put("drink", "A diet without coffee.")
            try await site.runs.start("write", "go", id: "first")
            #expect(try await site.work(on: "a").error.contains("/a/.holdfast-library/memory to the store: 1"))
            try await site.runs.start("read", "go", id: "second")
            try await site.work(on: "b")
            // The second write does not know the revision, so it is refused.
            let results = try await site.results(of: "second")
            #expect(
                results.map { $0.array?.compactMap { $0["text"]?.string } } == [["no nuts", "A diet without coffee."]])
            #expect(!FileManager.default.fileExists(atPath: site.directory + "/b/.holdfast-library"))
        }
    }

    @Test func aThreadIsErasedWithTheFactsOfTheRunsBelowIt() async throws {
        try await Site.with { site in
            try site.agent("note", "tools: [{memory: notes}]", calls: ("remember", ["name": "iban", "text": "DE12"]))
            for (name, other) in [("middle", "note"), ("top", "middle")] {
                let tools = "tools: [{name: ask, description: Asks., agent: \(other).yml}]"
                try site.agent(name, tools, calls: ("ask", ["input": "go"]))
            }
            try await site.runs.start("top", "go", id: "r", thread: "t")
            try await site.work(on: "b")
            let notes = try MemoryStore(site.store).namespace("notes")
            try await notes.put("other", "This stays.")
            #expect(try await notes.list().count == 2)
            #expect(try await site.holdfast("agent erase --thread t").output.contains(/runs 3,.*facts 1/))
            #expect(try await notes.list().map(\.name) == ["other"])
        }
    }

    @Test func aWorkerWithoutTheCollectionLeavesTheRunToOthers() async throws {
        try await Site.with { site in
            try site.agent("clerk", "tools: [{documents: manuals}]", calls: ("search_manuals", ["question": "pump"]))
            try site.write("a/pump.txt", "Rinse the pump with warm water.")
            try await site.holdfast("documents add manuals pump.txt --library shelf")
            try await site.runs.start("clerk", "go", id: "r")
            let lacking = try await site.work(on: "b")
            #expect(lacking.error.contains("leaves the runs of clerk to others: there is no collection manuals"))
            #expect(try await site.status("r") == .queued)
            try await eventually {
                #expect(try await !site.work(on: "a", "--library shelf").error.contains("leaves"))
                return try await site.status("r")?.isOver == true
            }
            #expect(try await site.results(of: "r").first?[0]?["text"] == "Rinse the pump with warm water.")
        }
    }

    @Test func aClusterThatIsDownGetsNoSecondStore() async throws {
        try await withTemporaryDirectory { directory in
            for (name, text) in [
                ("s.json", #"{"turns": [{"say": "."}]}"#), ("a.yml", "name: a\nmodel: scripted:s.json"),
            ] {
                try text.write(toFile: "\(directory)/\(name)", atomically: true, encoding: .utf8)
            }
            for words in [["cluster", "up", "--nodes", "1"], ["cluster", "down"]] {
                #expect(try await Invocation.run(words, in: directory).status.isSuccess)
            }
            let refused = try await Invocation.run(["agent", "run", "a.yml", "go"], in: directory)
            #expect(!refused.status.isSuccess && refused.error.contains("holdfast cluster up"), "\(refused)")
        }
    }

    /// - Parameter isOpen: Whether its owner has it open, so that the last writes are only in SQLite's log.
    @Test(arguments: [false, true]) func aLibraryThatMayOnlyBeReadIsSearched(isOpen: Bool) async throws {
        try await withTemporaryDirectory { directory in
            let library = directory + "/a library?"
            var owner: DocumentCollection? = try await DocumentLibrary(library).collection("c")
            _ = try await owner?.add(Array("Refunds take three days.".utf8), as: "a.txt")
            if !isOpen {
                owner = nil
                try await eventually { !FileManager.default.fileExists(atPath: library + "/c.documents-wal") }
            }
            // The build directory may be closed to other users.
            let program = directory + "/holdfast"
            if link(Invocation.program, program) != 0 {
                try FileManager.default.copyItem(atPath: Invocation.program, toPath: program)
            }
            let files = try FileManager.default.contentsOfDirectory(atPath: library).map { "\(library)/\($0)" }
            for path in files + [library] { chmod(path, 0o555) }
            chmod(directory, 0o755)
            defer { for path in files + [library] { chmod(path, 0o755) } }
            func holdfast(_ words: String...) async throws -> Invocation {
                let words = TemporaryPostgres.asOrdinaryUser + [program, "documents"] + words + ["--library", library]
                return try await Invocation.run(Array(words.dropFirst()), program: words[0], in: directory)
            }
            let found = try await holdfast("search", "c", "refunds")
            #expect(found.output.contains("three days"), "\(found.error)")
            #expect(try await holdfast("remove", "c", "a.txt").error.contains("can only be searched"))
            withExtendedLifetime(owner) {}
        }
    }
}
