import HoldfastAgents
import HoldfastJobs
import HoldfastRedis
import HoldfastWorkflows

/// The clock of a test.
extension BridgeSession {
    func advanceClock(_ fields: Fields) async throws -> JSONValue {
        let (runs, clock): (AgentRuns, TestClock) = try await testClock()
        let wasSkipping: Bool = clock.isSkipping
        clock.isSkipping = true
        defer { clock.isSkipping = wasSkipping }
        try await runs.advance(clock, by: try fields.span("seconds") ?? .zero)
        return .null
    }

    /// Skips time until the client stops the request.
    func skipWaits(_ request: OpenRequest) async throws -> JSONValue {
        let (runs, clock): (AgentRuns, TestClock) = try await testClock()
        let wasSkipping: Bool = clock.isSkipping
        clock.isSkipping = true
        defer { clock.isSkipping = wasSkipping }
        peer.tell("skipping", to: request.id)
        try await runs.skipWaits(with: clock) { request.isStopped }
        return .null
    }

    private func testClock() async throws -> (AgentRuns, TestClock) {
        let runs: AgentRuns = try await servers.runs()
        guard let clock = runs.client.runtime as? TestClock, runs.client.configuration.partition == nil else {
            throw BridgeError(.invalid, "only a test can skip time: it needs HOLDFAST_TEST_CLOCK, and no Redis Cluster")
        }
        return (runs, clock)
    }
}
