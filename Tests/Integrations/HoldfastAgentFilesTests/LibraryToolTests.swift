import Foundation
import HoldfastAgents
import HoldfastDocuments
import HoldfastJobs
import LocalHTTPServer
import Synchronization
import Testing

@testable import HoldfastAgentFiles

@Suite(.timeLimit(.minutes(2))) struct LibraryToolTests {
    private struct Unexpected: Error {}

    @Test func documentsAndMemory() async throws {
        try await AgentFileWorld.run { world in
            try FileManager.default.createDirectory(
                atPath: world.folder + "/papers", withIntermediateDirectories: false)
            let paper = try world.write("papers/pump.yml", "The pump weighs 12 kg.")
            let manuals = try await DocumentLibrary(world.folder + "/library").collection("manuals")
            try await manuals.add(Array("Rinse the valve.".utf8), as: "care.txt")
            let tools = """
                  - documents: manuals
                    load: [./papers]
                    library: ./library
                  - memory: customers
                    library: ./library
                """
            let search = try world.agent(tools, call: "search_manuals", ["question": "How is a valve rinsed?"])
            #expect(search.description.toolNames.count == 5)
            guard case .succeeded(let found)? = try await world.outcome(search) else { throw Unexpected() }
            #expect(found[0]?["source"] == "care.txt, line 1")

            let load = try world.agent(
                tools, call: "add_to_manuals", ["source": .string(paper), "question": "weight in kg"])
            let events = try await world.journal(load, id: "r2").1
            let texts = events.compactMap { event -> String? in
                if case .ended(_, .succeeded(let result), _) = event { result[0]?["text"]?.string } else { nil }
            }
            #expect(texts == ["The pump weighs 12 kg."])

            let remember = try world.agent(tools, call: "remember", ["name": "diet", "text": "no nuts"])
            #expect(try await world.journal(remember, id: "r3").0.status == .completed)
            let memory = try MemoryStore(world.store).namespace("customers")
            #expect(try await memory.get("diet")?.text == "no nuts")
        }
    }

    @Test func memoryFindsMeanings() async throws {
        let keys = Mutex<Set<String>>([])
        try await LocalHTTPServer.run { request, responder in
            let key = request["authorization"] ?? ""
            keys.withLock { _ = $0.insert(key) }
            let texts = try JSONValue(bytes: Array(request.body))["input"]?.array ?? []
            let items = texts.enumerated().map { index, text -> JSONValue in
                let isPet = text.string?.contains(/hound|puppy/) == true
                return ["index": .integer(Int64(index)), "embedding": isPet ? [1, 0] : [0, 1]]
            }
            try await responder.answer(200, [], JSONValue.object(["data": .array(items)]).text)
        } _: { server in
            try await AgentFileWorld.run(variables: ["KEY": "secret"]) { world in
                let memory = try await MemoryStore.open(in: world.folder + "/library").namespace("customers")
                try await memory.put("diet", "no nuts")
                try await memory.put("pet", "Ann has a hound.")
                let tools = """
                      - memory: customers
                        library: ./library
                        embeddings: {name: any, base_url: "\(server.url)", api_key_env: KEY}
                    """
                let file = try world.agent(tools, call: "recall", ["about": "the puppy"])
                #expect(file.description.variables == ["KEY"])
                guard case .succeeded(let found)? = try await world.outcome(file) else { throw Unexpected() }
                #expect(found[0]?["name"] == "pet")
            }
        }
        #expect(keys.withLock { $0 } == ["Bearer secret"])
    }

    @Test(arguments: [
        ("documents: a\n    library: postgresql://app:secret@db/a", "each run would record this password"),
        ("documents: my manuals", "cannot name a collection"),
        ("documents: manuals\n    load: ['ftp://a/b']", "documents cannot be loaded from 'ftp://a/b'"),
        ("documents: manuals\n    approve: [search]", "there is no tool 'search' in this set"),
    ])
    func mistakesAreNamed(_ tool: String, _ message: String) throws {
        let folder =
            FileManager.default.temporaryDirectory.path + "/holdfast-\(ProcessInfo.processInfo.globallyUniqueString)"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try #"{"turns": [{"say": "a"}]}"#.write(toFile: folder + "/s.json", atomically: true, encoding: .utf8)
        let text = "name: a\nmodel: scripted:s.json\ntools:\n  - \(tool)\n"
        try text.write(toFile: folder + "/a.yml", atomically: true, encoding: .utf8)
        let error = #expect(throws: AgentFileError.self) { try AgentFile(path: folder + "/a.yml") }
        #expect(error?.lines.contains { $0.contains(message) } == true, "\(String(describing: error))")
    }
}
