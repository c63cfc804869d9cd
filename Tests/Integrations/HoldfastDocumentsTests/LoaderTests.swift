import Foundation
import HoldfastAgents
import HoldfastHTTP
import LocalHTTPServer
import Synchronization
import TestWorld
import Testing

@testable import HoldfastDocuments

@Suite("Documents that agents load", .timeLimit(.minutes(1))) struct LoaderTests {
    private static let context = ToolContext(runID: "r", step: 1, index: 0)

    @Test func aPageIsLoadedOnceAndKept() async throws {
        let requests = Mutex<[String]>([])
        try await LocalHTTPServer.run { request, responder in
            requests.withLock { $0.append(request.path) }
            switch request.path {
            case "/guide/pump": try await responder.answer(302, [("location", "/guide/pump/")])
            case "/guide/away": try await responder.answer(302, [("location", "/private")])
            case "/guide/pump/": try await responder.answer(200, [], SampleFiles.page)
            default: try await responder.answer(404)
            }
        } _: { server in
            try await withTemporaryDirectory { directory in
                let papers = directory + "/papers"
                try FileManager.default.createDirectory(atPath: papers, withIntermediateDirectories: true)
                try Data("The valve is blue.".utf8).write(to: URL(filePath: papers + "/valve.txt"))
                try Data("A secret.".utf8).write(to: URL(filePath: directory + "/secret.txt"))
                try FileManager.default.createSymbolicLink(
                    atPath: papers + "/link.txt", withDestinationPath: directory + "/secret.txt")
                let collection = try await DocumentLibrary(directory + "/library").collection("guide.v2")
                let loader = try DocumentLoader(from: [server.url + "/guide/", papers], client: HTTPClient())
                let tools = try ToolSet(DocumentTools(collection, loader: loader).all)
                let add = try #require(tools["add_to_guide_v2"])
                func load(_ source: String, _ question: String, again: Bool = false) async throws -> JSONValue {
                    try await add.call(
                        ["source": .string(source), "question": .string(question), "again": .bool(again)],
                        context: Self.context)
                }
                let url = server.url + "/guide/pump"
                #expect(try await load(url, "price of the seal")[0]?["text"]?.string?.contains("Seal | 5 €") == true)
                #expect(try await load(url, "pressure")[0]?["document"] == .string(url))
                #expect(requests.withLock { $0 } == ["/guide/pump", "/guide/pump/"])
                _ = try await load(url, "pressure", again: true)
                #expect(requests.withLock { $0 }.count == 4)
                #expect(try await load(papers + "/valve.txt", "valve")[0]?["source"] == "valve.txt, line 1")

                // Neither a redirect, nor dots, nor a link leads out of what is allowed.
                for source in [
                    server.url + "/guide/away", server.url + "/private", server.url + "/guide/../private",
                    server.url + "/guide/%2E%2e%2Fprivate", server.url + "/guidebook",
                    "http://localhost:\(server.port)/guide/pump", "file:///etc/hostname",
                    papers + "/../secret.txt", papers + "/link.txt", directory + "/secret.txt",
                ] {
                    let error = await #expect(throws: ToolError.self, "\(source)") { try await load(source, "secret") }
                    #expect(error?.outcome == .notApplied)
                }
                #expect(!requests.withLock { $0 }.contains { $0.hasSuffix("private") })
                let search = try #require(tools["search_guide_v2"])
                let found = try await search.call(["question": "blue valves"], context: Self.context)
                #expect(found.array?.count == 1)
            }
        }
    }
}
