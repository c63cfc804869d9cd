import HoldfastHistory
import HoldfastRedis
import HoldfastRuntime
import RedisFixture
import TestWorld
import Testing

@testable import HoldfastChaos

struct JobPlacesTests {
    @Test func eachRequestAndEachPointIsAPlace() async throws {
        try await RedisServer.with { server in
            let (client, passed) = (RedisClient(server.configuration), Log<String>())
            try await client.send(RedisCommand("PING"))
            try await EffectTrace.$observer.withValue({ passed.add($0) }) {
                try await client.send(RedisCommand("SET", "order", "paid"))
                chaosPoint("charged")
            }
            #expect(passed.all == ["the command SET of Redis", "the point charged"])
            await client.close()
        }
    }

    @Test(arguments: [true, false]) func aJobWithoutAPlaceInsideStaysUntested(hasPlace: Bool) throws {
        var notes: [(String, HistoryValue)] = [
            ("serving", ["holdfast", 3000]), ("working", ["a", "bill", "job", ""]),
        ]
        if hasPlace { notes.append(("passed", ["a", ["charged"], 7])) }
        let history = try History(
            notes.map { HistoryEvent(time: 1, process: .witness, type: .info, f: $0, value: $1, client: "w1") })
        let scenario = try Scenario(yaml: Application.example, name: "x", file: "x.yml")
        let coverage = ApplicationCoverage(WorkLog(history), of: scenario, aims: [Aim(isKill: true)], laterJobs: 0)
        let untested = try #require(coverage.checklist(acceptsPartial: false)).untested
        #expect(untested.contains { $0.hasPrefix("the inside of bill") } == !hasPlace)
    }
}
