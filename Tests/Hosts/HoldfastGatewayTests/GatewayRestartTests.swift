import Foundation
import HoldfastAgents
import HoldfastCluster
import HoldfastHTTP
import HoldfastJobs
import HoldfastProcess
import HoldfastRedis
import Synchronization
import Testing

/// Clients that continue where they stopped, while `holdfast serve` is ended and started again.
@Suite(.serialized, .timeLimit(.minutes(2))) struct GatewayRestartTests {
    private static let program = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent()
        .appending(path: "holdfast").path

    /// What the clients have seen, and where they wait while there is no gateway.
    private actor Scene {
        private var starts = 0
        private var seen: [String: [String]] = [:]

        func gatewayStarted() { starts += 1 }

        /// Waits for a gateway that has started after the one that the client has lost.
        func gateway(after lost: Int) async throws -> Int {
            while starts <= lost { try await Task.sleep(for: .milliseconds(1)) }
            return starts
        }

        func saw(_ text: String, _ client: String) { seen[client, default: []].append(text) }

        func join(_ client: String) { seen[client] = [] }

        func allHaveSeen(_ count: Int) async throws {
            while seen.values.contains(where: { $0.count < count }) { try await Task.sleep(for: .milliseconds(1)) }
        }

        func entries(of client: String) -> [String] { seen[client] ?? [] }
    }

    private struct Entry: Sendable {
        var number: Int
        var text: String
        var isLast: Bool { text.hasSuffix("end") }

        init(_ json: JSONValue) {
            number = Int(json["number"]?.integer ?? 0)
            text = "\(number) \(json["text"]?.string ?? json["event"]?.string ?? "")"
        }
    }

    /// Follows the run after a number until the connection ends. Gives each entry to `tell`, which returns whether to
    /// go on.
    private typealias Follow =
        @Sendable (
            _ client: GatewayClient, _ after: Int, _ tell: (Entry) async throws -> Bool
        ) async throws -> Void

    private static let ways: [String: Follow] = [
        "events": { client, after, tell in
            _ = try await client.with("Last-Event-ID", "\(after)").events("/v1/runs/r/events") { event in
                try await tell(Entry(try JSONValue(text: event.data)))
            }
        },
        "socket": { client, after, tell in
            try await SocketClient.with(client, "/v1/runs/r/socket?after=\(after)") { socket in
                while let json = try await socket.next(), try await tell(Entry(json)) {}
            }
        },
        "polls": { client, after, tell in
            var after = after
            while true {
                let page = try await client.get("/v1/runs/r/journal?after=\(after)&wait=60&limit=7")
                guard page.status == 200, let entries = page.json["entries"]?.array else { return }
                for entry in entries { if try await !tell(Entry(entry)) { return } }
                after = Int(page.json["next"]?.integer ?? 0)
            }
        },
    ]

    @Test func everyClientSeesEachEntryOnceAndInOrder() async throws {
        try await withTemporaryCluster(nodes: 0, stores: 1) { cluster in
            let store = RedisClient(
                try RedisConfiguration(url: cluster.storeURLs[0]), scripts: JobScripts.all)
            let http = HTTPClient()
            let result: Result<Void, any Error>
            do {
                try await AgentRuns(store).start("clerk", "go", id: "r")
                result = .success(try await restart(cluster.storeURLs[0], AgentRuns(store), http))
            } catch { result = .failure(error) }
            await http.close()
            await store.close()
            try result.get()
        }
    }

    private func serve(_ store: String, port: String) async throws -> (child: ChildProcess, url: String) {
        var command = Command(Self.program, ["serve", "--quiet", "--port", port, "--store", store])
        command.environment = .inheritAnd(["HOLDFAST_GATEWAY_TOKEN": GatewayClient.ownToken])
        command.output = .pipe
        let child = try await ChildProcess.start(command)
        var lines = try #require(child.output).lines().makeAsyncIterator()
        return (child, try #require(try await lines.next()))
    }

    private func restart(_ store: String, _ runs: AgentRuns, _ http: HTTPClient) async throws {
        let scene = Scene()
        var (gateway, url) = try await serve(store, port: "0")
        let client = GatewayClient(url: url, http: http).asOwner
        try await withThrowingTaskGroup(of: Void.self) { group in
            for (way, follow) in Self.ways {
                for copy in 1...2 {
                    let name = "\(way) \(copy)"
                    await scene.join(name)
                    group.addTask {
                        let last = Mutex((number: 0, isEnd: false))
                        var start = 0
                        while !last.withLock({ $0.isEnd }) {
                            start = try await scene.gateway(after: start)
                            // The end of a gateway is an error or an early end.
                            try? await follow(client, last.withLock { $0.number }) { entry in
                                last.withLock { $0 = (entry.number, entry.isLast) }
                                await scene.saw(entry.text, name)
                                return !entry.isLast
                            }
                        }
                    }
                }
            }
            await scene.gatewayStarted()
            var written = 1
            for signal in [Signal.kill, .terminate, .kill] {
                // The clients read while the gateway ends, and more is written than they have seen.
                let count = written + 5
                async let reading: Void = scene.allHaveSeen(count)
                for number in 0..<30 { try await runs.say("\(number)", to: "r") }
                try await reading
                gateway.signal(signal)
                for number in 30..<60 { try await runs.say("\(number)", to: "r") }
                written += 60
                _ = await gateway.wait()
                gateway = try await serve(store, port: String(try #require(url.split(separator: ":").last))).child
                await scene.gatewayStarted()
            }
            try await runs.say("end", to: "r")
            try await group.waitForAll()
        }
        await gateway.terminate(grace: .seconds(10))
        let journal = try await runs.entries(of: "r").map { entry in
            if case .said(let text, _) = entry.event { "\(entry.number) \(text)" } else { "\(entry.number) created" }
        }
        #expect(journal.count == 182)
        for way in Self.ways.keys {
            for copy in 1...2 { #expect(await scene.entries(of: "\(way) \(copy)") == journal, "\(way) \(copy)") }
        }
    }
}
