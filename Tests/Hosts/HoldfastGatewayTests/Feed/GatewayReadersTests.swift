import HoldfastAgents
import HoldfastGateway
import HoldfastHTTP
import HoldfastRedis
import Synchronization
import Testing

/// Many clients that follow one run.
@Suite(.serialized, .timeLimit(.minutes(2))) struct GatewayReadersTests {
    @Test func anEntryIsReadOnceForAllReaders() async throws {
        try await GatewayFixture.with { fixture in
            let runs = AgentRuns(fixture.store)
            try await runs.start("clerk", "go", id: "r")
            let (readers, messages) = (40, 10)
            let (begun, begins) = AsyncStream<Void>.makeStream()
            // Each heartbeat would read once more.
            var configuration = GatewayConfiguration()
            configuration.limits.heartbeat = .seconds(3600)
            try await fixture.serving(configuration) { client in
                try await withThrowingTaskGroup(of: [String].self) { group in
                    for reader in 0..<readers {
                        group.addTask {
                            let seen = Mutex<[String]>([])
                            _ = try await client.events("/v1/runs/r/events?text=\(reader.isMultiple(of: 2))") { event in
                                if event.id == "1" { begins.yield() }
                                seen.withLock { $0.append(event.id ?? "") }
                                return event.id != "\(messages + 1)"
                            }
                            return seen.withLock { $0 }
                        }
                    }
                    var waiting = readers
                    for await _ in begun {
                        waiting -= 1
                        if waiting == 0 { break }
                    }
                    try await fixture.store.send(RedisCommand("CONFIG", "RESETSTAT"))
                    for number in 0..<messages { try await runs.say("\(number)", to: "r") }
                    for try await seen in group { #expect(seen == (1...messages + 1).map(String.init)) }
                }
            }
            let statistics = try await fixture.store.send(RedisCommand("INFO", "commandstats")).text ?? ""
            let reads = statistics.firstMatch(of: /cmdstat_xrange:calls=(\d+)/).flatMap { Int($0.output.1) } ?? 0
            // The sender and the gateway each read once for a message. A gateway that has fallen behind gets a full
            // reply of eight entries, and reads once more.
            let most = 2 * messages + messages / 8
            #expect((1...most).contains(reads), "\(reads) reads of \(messages) entries for \(readers) readers")
        }
    }

    @Test func aClientThatDoesNotReadHoldsUpNobody() async throws {
        try await GatewayFixture.with { fixture in
            let runs = AgentRuns(fixture.store)
            try await runs.start("clerk", "Pay.", id: "r")
            try await fixture.serving { (client) async throws in
                try await SocketClient.with(client, "/v1/runs/r/socket") { (_) async throws in
                    // More than the buffers of both ends hold.
                    let text = String(repeating: "a", count: 900_000)
                    for _ in 0..<25 { try await runs.say(text, to: "r") }
                    try await runs.say("news", to: "r")
                    _ = try await client.events("/v1/runs/r/events?after=26") { event in
                        #expect(event.id == "27")
                        return false
                    }
                }
            }
        }
    }
}
