import HoldfastJobs
import HoldfastRedis
import RedisFixture
import TestWorld
import Testing

@testable import HoldfastAgents
@testable import HoldfastRunCore
@testable import HoldfastRunStore

@Suite("Runs go to workers that know them", .timeLimit(.minutes(2))) struct RunRoutingTests {
    private static func only(_ name: String, strangers: Counter = Counter()) -> AgentRuns.Directory {
        { request in
            if request.agent == name { return try Agent.scripted([], .init(say: "Done.")) }
            _ = strangers.increment()
            return nil
        }
    }

    /// Neither worker can list its agents, so each learns them from the runs.
    @Test func aWorkerLeavesTheRunsOfOthersAlone() async throws {
        try await RunFixture.with { fixture in
            let strangers = Counter()
            try await fixture.serving(Self.only("a", strangers: strangers)) {
                try await fixture.serving(Self.only("b", strangers: strangers)) {
                    for number in 1...60 {
                        try await fixture.runs.start(number % 3 == 0 ? "a" : "b", "go", id: "r\(number)")
                        try await fixture.until(.completed, id: "r\(number)")
                    }
                }
            }
            // Each worker tries the other's subqueue again now and then.
            #expect(strangers.value <= 10)
        }
    }

    @Test func aSubqueueIsPausedWithItsParent() async throws {
        try await RunFixture.with { fixture in
            try await fixture.runs.start("b", "go", id: "r")
            try await fixture.serving(Self.only("a")) {
                try await eventually { await fixture.runs.unserved(among: try await fixture.runs.list()).count == 1 }
                try await eventually {
                    try await fixture.client.send(RedisCommand("LLEN", "rq:queue:agents:hf:b")).integer == 1
                }
            }
            func burst() async throws -> RunStatus? {
                var (handlers, configuration) = (HandlerRegistry(), WorkerConfiguration())
                fixture.runs.serve(in: &handlers, agent: Self.only("b"))
                configuration.burst = true
                try await Worker(
                    queues: [.agents], client: fixture.client, handlers: handlers, configuration: configuration
                ).run()
                return try await fixture.runs.info("r")?.status
            }
            _ = try await JobAdministration(fixture.client).pause(.agents)
            #expect(try await burst() == .queued)
            _ = try await JobAdministration(fixture.client).resume(.agents)
            #expect(try await burst() == .completed)
        }
    }

    /// Without the guard of either script, a process that has lost a run would take it from its new owner.
    @Test(arguments: [true, false]) func aFormerOwnerCannotPassARunOn(forwards: Bool) async throws {
        let source = (forwards ? RouteScripts.forward : OwnerScripts.handBack).source
        try await RunFixture.with { fixture in
            let request = RunRequest(agent: "a", input: "go")
            let former = try #require(
                try await fixture.runs.begin(request, id: "r", policy: .reject, by: "").attachment)
            await former.handBack()
            let present = try await former.store.attach("r", as: "abc").get()
            for (text, isKept) in [
                (source, true),
                (source.replacing(RedisScript(ofRuns: "guard", RunScripts.ownerGuard).source, with: ""), false),
            ] {
                _ = try await former.store.call(RedisScript(name: "late", text), ["r"] + former.activation.arguments)
                let job = try await fixture.client.send(RedisCommand("HGET", "rq:hf:run:r", "job")).text
                #expect((job == present.activation.job) == isKept)
            }
        }
    }
}
