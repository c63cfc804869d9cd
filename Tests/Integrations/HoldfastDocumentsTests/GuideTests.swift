import Checkout
import Foundation
import HoldfastAgents
import HoldfastDocuments
import HoldfastJobs
import HoldfastRedis
import TestWorld
import Testing

/// The code of docs/agent-files/documents.md, compiled and run.
/// `theGuideShowsThisCode` compares the two.
@Suite("The guide to documents", .timeLimit(.minutes(1))) struct GuideTests {
    @Test func documentsAreAddedAndAsked() async throws {
        try await withTemporaryDirectory { directory in
            let pump = directory + "/pump.txt"
            try "Rinse the pump with warm water once a week.".write(toFile: pump, atomically: true, encoding: .utf8)
            let model = ScriptedModel(turns: [.init(say: "With warm water [1].")])
            let library = DocumentLibrary(directory)
            let manuals = try await library.collection("manuals")
            try await manuals.add(file: pump)
            for passage in try await manuals.search("pump pressure") { print(passage.place, passage.text) }
            let answer = try await manuals.ask("How is the pump cleaned?", of: model)
            #expect(answer?.citations == [1])
            #expect(answer?.passages.first?.place == "pump.txt, line 1")
        }
    }

    @Test func factsAreRemembered() async throws {
        try await StoredFactTests.withClient { client in
            let memory = try MemoryStore(client).namespace("customers/ann")
            let diet = try await memory.put("diet", "no nuts", ttl: .seconds(30 * 86_400))
            try await memory.put("diet", "no nuts, no milk", replacing: diet.revision)
            try await memory.update("visits") { old in "\((old.flatMap { Int($0) } ?? 0) + 1)" }
            let facts = try await memory.search("May she drink milk?")
            #expect(facts.map(\.name) == ["diet"])
            #expect(try await memory.get("visits")?.text == "1")
        }
    }

    @Test func theGuideShowsThisCode() throws {
        let source = Self.squeezed(try String(contentsOf: URL(filePath: #filePath), encoding: .utf8))
        let page = Checkout.root.appending(path: "docs/agent-files/documents.md").standardized
        let pieces = try String(contentsOf: page, encoding: .utf8).components(separatedBy: "```")
        let blocks = pieces.filter { $0.hasPrefix("swift\n") }.map { Self.squeezed(String($0.dropFirst(6))) }
        #expect(blocks.count == 2)
        for block in blocks { #expect(source.contains(block), "not compiled:\n\(block)") }
    }

    /// Line breaks and indentation do not matter.
    private static func squeezed(_ text: String) -> String {
        text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    }
}
