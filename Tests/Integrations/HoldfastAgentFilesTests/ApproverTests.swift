import HoldfastAgentFiles
import HoldfastAgents
import HoldfastRedis
import Testing

@Suite(.timeLimit(.minutes(1))) struct ApproverTests {
    @Test(arguments: [
        ("pay", "{name: pay, description: Pays., job: billing.pay, queue: billing, approve: always"),
        ("accounts", "{ledger: main, approve: [accounts]"),
    ])
    func aFileSaysWhoMustApprove(_ name: String, _ tool: String) async throws {
        try await AgentFileWorld.run { world in
            let file = try world.agent("  - \(tool), approvers: 2, starter_may_approve: false}", call: name, [:])
            _ = try await world.journal(file)
            let question = try #require(try await world.runs.approvals().first).question
            #expect(question.approvers == 2 && question.excludesStarter)
            let listed = try await world.runs.client.send(RedisCommand("SISMEMBER", "rq:hf:guarded", "billing.pay"))
            #expect(listed.integer == (name == "pay" ? 1 : 0))
        }
    }
}
