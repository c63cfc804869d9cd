import Foundation
import HoldfastAgents
import HoldfastProcess
import HoldfastTesting
import TestWorld
import Testing

@Suite(.timeLimit(.minutes(2))) struct ServeShutdownTests {
    private static let program = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent()
        .appending(path: "holdfast").path

    /// More runs than a server executes by default are in their calls when it is told to end.
    @Test func callsUnderWayFinishAfterSIGTERM() async throws {
        let directory = try TemporaryDirectory()
        defer { directory.remove() }
        let folder = directory.path
        let files = [
            "pay.sh": "#!/bin/sh\necho >> begun\nwhile [ ! -e go ]; do sleep 0.2; done\necho 1\n",
            "script.json": #"{"turns": [{"calls": [{"tool": "pay"}]}, {"say": "Done."}]}"#,
            "clerk.yml":
                "name: clerk\nmodel: scripted:script.json\n"
                + "tools: [{name: pay, description: Pays., command: sh pay.sh}]",
        ]
        for (name, text) in files { try text.write(toFile: "\(folder)/\(name)", atomically: true, encoding: .utf8) }
        try await TestCluster.with { servers in
            let runs = AgentRuns(servers.store)
            for number in 1...17 { try await runs.start("clerk", "Pay.", id: "r\(number)") }
            var command = Command(
                Self.program,
                [
                    "serve", "--port", "0", "--agents", "\(folder)/clerk.yml", "--concurrency", "17", "--json",
                    "--store",
                    servers.storeURL, "--nodes", servers.nodeURLs.joined(separator: ","),
                ])
            command.output = .pipe
            let server = try await ChildProcess.start(command)
            defer { server.signal(.kill) }
            try await eventually { FileManager.default.contents(atPath: "\(folder)/begun")?.count == 17 }
            server.signal(.terminate)
            for try await line in try #require(server.output).lines() where line.contains("stopping") { break }
            try "".write(toFile: "\(folder)/go", atomically: true, encoding: .utf8)
            #expect(await server.wait().isSuccess)
            for number in 1...17 {
                let events = try await runs.entries(of: "r\(number)").map(\.event)
                #expect(events.contains { if case .ended(_, .succeeded, _) = $0 { true } else { false } })
            }
        }
    }
}
