import Foundation
import GRDB
import HoldfastCluster
import HoldfastProcess
import HoldfastRedis
import LocalHTTPServer
import Synchronization
import TestTags
import TestWorld
import Testing

@testable import HoldfastDocuments

@Suite("Documents on the command line", .timeLimit(.minutes(2))) struct DocumentCommandTests {
    private func write(_ files: [String: [UInt8]], in directory: String) throws {
        try FileManager.default.createDirectory(atPath: directory + "/files/sub", withIntermediateDirectories: true)
        for (name, bytes) in files { try Data(bytes).write(to: URL(filePath: "\(directory)/files/\(name)")) }
    }

    @Test(.lane(.slow)) func addSearchAskRemove() async throws {
        try await withTemporaryDirectory { directory in
            func run(_ arguments: String..., input: String = "") async throws -> Invocation {
                try await .run(
                    ["documents"] + arguments + ["--library", directory + "/library"], input: Array(input.utf8))
            }
            try write(
                [
                    "pump.pdf": SampleFiles.pdf(pages: ["Safety first", "The pump weighs 12 kg"]),
                    "sub/care.md": Array("# Care\n\nRinse the pump daily.".utf8),
                    "scan.pdf": SampleFiles.pdf(pages: [""]),
                    ".hidden": Array("secret".utf8), "sub/care.md~": Array("secret".utf8),
                    "~$pump.docx": Array("secret".utf8), "Thumbs.db": Array("secret".utf8),
                ], in: directory)
            let added = try await run("add", "manuals", directory + "/files")
            #expect(added.status == .exited(1), "\(added)")
            #expect(added.output.contains("failed") && added.output.contains("ocrmypdf"))
            #expect(added.error.contains("1 file could not be indexed"))
            let again = try await run("add", "manuals", directory + "/files/pump.pdf")
            #expect(again.status == .exited(0) && again.output.hasPrefix("unchanged"), "\(again)")

            #expect(try await run("search", "manuals", "weight of the pumps").output.contains("pump.pdf, page 2"))
            #expect(try await run("search", "manuals", "secret").status == .exited(1))
            let many = try await run("search", "manuals", "-", "--json", input: "rinse\nnothing\n")
            #expect(many.output.split(separator: "\n").count == 2 && many.output.hasSuffix("[]\n"), "\(many)")
            let wide = try await run("search", "manuals", "-", input: "r\0i\0n\0s\0e\0")
            #expect(wide.status == .exited(2) && wide.error.contains("line 1 is not UTF-8"), "\(wide)")

            let script = directory + "/script.json"
            try #"{"turns": [{"say": "It weighs 12 kg [1]."}]}"#.write(
                toFile: script, atomically: true, encoding: .utf8)
            let asked = try await run("ask", "manuals", "What does the pump weigh?", "--model", "scripted:\(script)")
            #expect(asked.output == "It weighs 12 kg [1].\n\n[1] pump.pdf, page 2\n", "\(asked)")

            let status = try await run("status", "manuals")
            #expect(status.output.contains("scanned") && status.output.contains("care.md"), "\(status)")
            #expect(try await run("remove", "manuals", directory + "/files/pump.pdf").status == .exited(0))
            #expect(try await run("search", "manuals", "weighs").status == .exited(1))
            #expect(try await run("remove", "manuals", "pump.pdf").status == .exited(1))
            #expect(try await run("remove", "manuals", "--all").status == .exited(0))
            let missing = try await run("search", "manuals", "x")
            #expect(missing.status == .exited(1) && missing.error.contains("there is no collection manuals"))
        }
    }

    @Test func anAnswerThatWasCutIsShownAndIsNoSuccess() async throws {
        let cut = """
            {"choices": [{"message": {"content": "It weighs [1]"}, "finish_reason": "length"}],
             "usage": {"prompt_tokens": 40, "completion_tokens": 4}}
            """
        try await LocalHTTPServer.run { _, responder in
            try await responder.answer(200, [], cut)
        } _: { server in
            try await withTemporaryDirectory { directory in
                try write(["pump.md": Array("The pump weighs 12 kg.".utf8)], in: directory)
                let library = ["--library", directory + "/library"]
                _ = try await Invocation.run(["documents", "add", "manuals", directory + "/files"] + library)
                let asked = try await Invocation.run(
                    ["documents", "ask", "manuals", "pump", "--model", "openai:m", "--base-url", server.url] + library)
                #expect(asked.status == .exited(1) && asked.output.hasPrefix("It weighs [1]\n"), "\(asked)")
                #expect(asked.error == "holdfast: the model's answer is incomplete: it reached its length limit\n")
            }
        }
    }

    /// A worker is killed in the middle of a document. Another one indexes it, once.
    @Test func aKilledWorkerLosesNothing() async throws {
        let requests = Mutex(0)
        let (middle, reached) = AsyncStream.makeStream(of: Void.self)
        try await LocalHTTPServer.run { request, responder in
            let number = requests.withLock { count in
                count += 1
                return count
            }
            if number == 3 {
                reached.yield()
                return try await responder.hang()
            }
            try await answerEmbeddings(request, responder)
        } _: { server in
            try await withTemporaryCluster(nodes: 0, stores: 1) { cluster in
                try await withTemporaryDirectory { directory in
                    try await killWorker(directory, cluster.storeURLs[0], server.url, middle)
                }
            }
        }
    }

    private func killWorker(
        _ directory: String, _ store: String, _ model: String, _ middle: AsyncStream<Void>
    ) async throws {
        let library = ["--library", directory + "/library"]
        try write(
            [
                "a.txt": Array(
                    (1...200).map { "word \($0)\n\n" + String(repeating: "x ", count: 590) }
                        .joined(separator: "\n\n").utf8)
            ], in: directory)
        let added = try await Invocation.run(
            [
                "documents", "add", "manuals", directory + "/files/a.txt", "--detach", "--store", store, "--embeddings",
                "m",
            ]
                + ["--embeddings-url", model] + library)
        #expect(added.output.hasPrefix("waiting"), "\(added)")
        // A second upload of the same file has no job of its own.
        _ = try await Invocation.run(
            ["documents", "add", "manuals", directory + "/files/a.txt", "--detach", "--store", store] + library)
        let jobs = try await Invocation.run(["job", "list", "documents", "--json", "--store", store])
        let ids = jobs.output.matches(of: /"id" : "([^"]+)"/).map { String($0.output.1) }
        #expect(ids.count == 1, "\(jobs)")
        let id = try #require(ids.first)

        let worker = ["worker", "documents", "--documents", "--lease", "60s", "--store", store] + library
        var command = Command(Invocation.program, worker)
        (command.output, command.error) = (.null, .null)
        let killed = try await ChildProcess.start(command)
        for await _ in middle { break }
        killed.signal(.kill)
        _ = await killed.wait()
        // This ends the lease of the killed worker.
        let client = RedisClient(try RedisConfiguration(url: store))
        try await client.send(
            RedisCommand("ZUNIONSTORE", "rq:lease:documents", 1, "rq:lease:documents", "WEIGHTS", "0.5"))
        await client.close()

        let manuals = try await DocumentLibrary(directory + "/library") { _ throws(DocumentError) in TestEmbeddings() }
            .collection("manuals")
        #expect(try await manuals.search("word").isEmpty)
        let next = try await ChildProcess.start(command)
        let waited = try await Invocation.run(["job", "wait", id, "--patience", "60s", "--store", store])
        #expect(waited.status == .exited(0), "\(waited)")
        await next.terminate(grace: .seconds(5))
        let info = try await manuals.documents()
        #expect(info.map(\.state) == [.indexed])
        let found = try await manuals.file.read { db in try Int.fetchOne(db, sql: "SELECT count(*) FROM part") }
        #expect(found == info.first?.parts)
        #expect(try await manuals.search("\"word 200\"").count == 1)
    }
}
