import HoldfastJobs
import HoldfastRedis

/// The changes of prompts that operators have accepted. The set `P:hf:prompts` has their ids.
extension AgentRuns {
    /// Lets the recorded answers count in all runs with this ``PromptChange``, also in those that only meet it later.
    /// - Returns: the parked runs that now go on.
    package func accept(promptChange id: String, by: String) async throws(RunError) -> [String] {
        guard PromptChange.isID(id) else {
            throw .invalid(
                "\(id.excerpt) is no change of a prompt: take its id from the run's obstacle or the replay check")
        }
        _ = try await store.first.send(RedisCommand("SADD", promptsKey, RedisArgument(id)))
        Audit.record(.acceptPrompt, run: nil, by: by, ["change": id])
        let most: Int = try await parked().map(\.count).max() ?? 1
        var waiting: [String] = []
        for group in try await parked(listing: most) where group.obstacle.kind == .code {
            for run in group.first where try await recovery(of: run.id)?.promptChange == id { waiting.append(run.id) }
        }
        return try await apply(.continue, to: waiting, by: by).done
    }

    package func isAccepted(promptChange id: String) async throws(RunError) -> Bool {
        try await store.first.send(RedisCommand("SISMEMBER", promptsKey, RedisArgument(id))).integer == 1
    }

    private var promptsKey: RedisArgument { RedisArgument("\(store.keys.prefix):hf:prompts") }
}
