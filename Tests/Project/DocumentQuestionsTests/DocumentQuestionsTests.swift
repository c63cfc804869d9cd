import Foundation
import HoldfastHTTP
import HoldfastProcess
import Testing

@Suite("The example of questions about documents", .timeLimit(.minutes(2))) struct DocumentQuestionsTests {
    private func start(_ arguments: String...) async throws -> ChildProcess {
        let program = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent()
            .appending(path: "DocumentQuestions").path
        var command = Command(program, arguments)
        command.output = .pipe
        return try await ChildProcess.start(command)
    }

    @Test func documentsAreUploadedIndexedAndCited() async throws {
        let example = try await start("--port", "0")
        let output = String(decoding: try await (try #require(example.output)).readAll(), as: UTF8.self)
        #expect(await example.wait().isSuccess)
        for name in ["coffee-machine.md", "warranty.html", "recall.eml"] {
            #expect(output.contains("PUT /documents/\(name): "), "\(output)")
            #expect(output.contains("GET /documents/\(name): indexed"))
        }
        // The search has found the passage that the script cites.
        #expect(output.hasSuffix("[1] coffee-machine.md, Coffee machine K2 > Care > Descaling\n"), "\(output)")
    }

    @Test func thePageAndTheQuestionsStay() async throws {
        let example = try await start("--port", "0", "--serve")
        var output = ""
        while !output.contains("Ask more"), let piece = try await example.output?.read() {
            output += String(decoding: piece, as: UTF8.self)
        }
        let address = try #require(output.firstMatch(of: /http:[0-9.:\/]+[0-9]/)).output
        var configuration = HTTPConfiguration()
        configuration.usesProxyFromEnvironment = false
        let http = HTTPClient(configuration)
        let page = try await http.send(HTTPRequest(.get, "\(address)/"))
        #expect(page.headers["Content-Type"] == "text/html; charset=utf-8" && page.text.hasPrefix("<!doctype html>"))
        #expect(try await http.send(HTTPRequest(.get, "\(address)/documents")).text.contains("recall.eml"))
        // A script cannot answer this.
        let question = HTTPRequest(
            .post, "\(address)/questions", headers: ["Content-Type": "application/json"],
            body: Array(#"{"question": "Who made it?"}"#.utf8))
        #expect(try await http.send(question).status == 400)
        await http.close()
        // It cleans up after control-C.
        example.signal(.interrupt)
        #expect(await example.wait().isSuccess)
    }
}
