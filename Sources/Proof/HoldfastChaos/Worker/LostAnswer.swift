import HoldfastAgents
import HoldfastRedis

/// The mutant `answer-off`: before a worker goes on with a run, the model's last answer is taken out of the journal, so
/// that the model is asked again, as by an agent that keeps its conversation in memory only.
struct LostAnswer: Sendable {
    private let runs: AgentRuns

    init(_ runs: AgentRuns) { self.runs = runs }

    func strike(_ run: String) async throws {
        let answers = try await runs.entries(of: run).filter { entry in
            if case .answered = entry.event { true } else { false }
        }
        guard let last = answers.last else { return }
        let client: RedisClient = try await runs.partition(of: run)
        let journal: RedisArgument = RedisArgument(client.configuration.key("rq:hf:journal:\(run)"))
        try await client.send(RedisCommand("XDEL", journal, RedisArgument("\(last.number)-0")))
    }
}
