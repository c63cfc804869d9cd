import HoldfastAgents
import Logging
import Synchronization
import Testing

/// How a gateway ends.
@Suite(.serialized, .timeLimit(.minutes(1))) struct GatewayEndTests {
    private final class Texts: Sendable { let list = Mutex<[String]>([]) }

    private struct Recorder: LogHandler {
        let texts: Texts
        var logLevel = Logger.Level.warning
        var metadata: Logger.Metadata = [:]

        func log(event: LogEvent) { texts.list.withLock { $0.append("\(event.message)") } }

        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }
    }

    @Test func openStreamsEndAndNothingIsLogged() async throws {
        try await GatewayFixture.with { fixture in
            let texts = Texts()
            let logger = Logger(label: "test") { _ in Recorder(texts: texts) }
            try await AgentRuns(fixture.store).start("clerk", "go", id: "r")
            let (clients, found) = AsyncStream<GatewayClient>.makeStream()
            let (events, seen) = AsyncStream<Void>.makeStream()
            async let reader: Void = {
                for await client in clients {
                    // The run does not end, so only the gateway's end can end this.
                    _ = try? await client.events("/v1/runs/r/events") { _ in
                        seen.yield()
                        return true
                    }
                }
            }()
            try await fixture.serving(logger: logger) { client in
                _ = try await client.get("/health")
                found.yield(client)
                found.finish()
                for await _ in events { break }
            }
            await reader
            #expect(texts.list.withLock { $0 } == [])
        }
    }

    @Test func theLogSaysWhoDidWhatInTheGatewaysWords() async throws {
        try await GatewayFixture.with { fixture in
            let texts = Texts()
            let logger = Logger(label: "test") { _ in Recorder(texts: texts, logLevel: .info) }
            try await fixture.serving(logger: logger) { client in
                let run: JSONValue = ["agent": "a\nb", "input": "x\ny", "id": "\nroot: did it"]
                _ = try await client.post("/v1/runs", run)
                _ = try await client.post("/v1/runs/%0Aroot:%20did%20it/cancel")
            }
            let lines = texts.list.withLock { $0 }
            #expect(lines.contains("local: POST /v1/runs/{run}/cancel: 200"))
            #expect(!lines.contains { $0.contains("\n") || $0.contains("root") })
        }
    }
}
