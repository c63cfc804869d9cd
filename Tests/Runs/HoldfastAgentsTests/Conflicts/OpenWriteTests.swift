import HoldfastAgents
import HoldfastLocks
import TestWorld
import Testing

@Suite("A write with an unknown outcome keeps its names closed", .timeLimit(.minutes(3))) struct OpenWriteTests {
    private struct LostReply: Error {}

    /// The run `r` has written 30 and asks a person whether it has.
    private func askAboutAWrite(_ bank: Accounts, thread: String? = nil) async throws -> Agent {
        let set = bank.set(.unprotected(onUnknown: .askHuman)) { _ in throw LostReply() }
        let agent = try bank.agent([.get(), .set(30)], tools: [bank.get, set])
        #expect(try await bank.run(agent, thread: thread) == .waiting)
        return agent
    }

    @Test(arguments: [0, 2]) func othersWaitUntilItIsSettledAndThenReadAgain(shards: Int) async throws {
        try await Accounts.with(shards: shards) { bank in
            let first = try await askAboutAWrite(bank)
            let second = try bank.agent([.get(), .set(31), .get(), .set(32)])
            try await withThrowingTaskGroup(of: RunStatus.self) { group in
                // On a cluster some of them are in other partitions than the first run.
                for id in ["s1", "s2", "s3"] {
                    group.addTask { try await bank.run(second, id: id) }
                    try await bank.untilBlocked(id, by: "r")
                }
                #expect(bank["a"] == 30)
                #expect(try await bank.decide(.settle(result: "done"), first) == .completed)
                for try await status in group { #expect(status == .completed) }
            }
            #expect(try await bank.conflicts(of: "s1").count == 1 && bank["a"] == 32)
        }
    }

    @Test(arguments: [false, true]) func cancellationAndErasureOpenTheName(erases: Bool) async throws {
        try await Accounts.with { bank in
            let first = try await askAboutAWrite(bank, thread: "t")
            async let second = bank.run(try bank.agent([.get(), .set(31), .get(), .set(32)]), id: "s")
            try await bank.untilBlocked("s", by: "r")
            try await bank.runs.cancel("r")
            #expect(try await bank.runs.resume("r") { _ in first }.status == .cancelled)
            if erases { _ = try await bank.runs.erase(.thread("t"), force: true, patience: .seconds(30), by: "") }
            #expect(try await second == .completed)
            // Its read has seen the write already.
            #expect(try await bank.conflicts(of: "s").isEmpty && bank["a"] == 32)
        }
    }

    @Test func theCallsOwnNextAttemptIsNoConflict() async throws {
        try await Accounts.with { bank in
            let set = bank.set { if $0.attempt == 1 { throw LostReply() } }
            try await bank.run(try bank.agent([.get(), .set(30), .set(31)], tools: [bank.get, set]))
            #expect(try await bank.conflicts().isEmpty && bank["a"] == 31)
        }
    }

    @Test func aRefusedWriteLeavesTheReadsOfOthersValid() async throws {
        try await Accounts.with { bank in
            let refusing = bank.set().with { _, _ in throw ToolError.refused("closed today") }
            let other: @Sendable () async throws -> Void = {
                try await bank.run(try bank.agent([.set(50)], tools: [refusing]), id: "other")
            }
            try await bank.run(try bank.agent([.get(), .set(30)], thinking: [1: other]))
            #expect(try await bank.conflicts().isEmpty && bank["a"] == 30)
        }
    }

    /// "Not done" would be untrue, and another attempt would overwrite what the program wrote.
    @Test func aPersonDecidesIfACallThatMayHaveActedHasGoneStale() async throws {
        try await Accounts.with { bank in
            var set = bank.set { if $0.attempt == 1 { throw LostReply() } }
            set.retry = .init(attempts: 1)
            let agent = try bank.agent([.get(), .set(30)], tools: [bank.get, set])
            #expect(try await bank.run(agent) == .waiting)
            try await bank.locks.withLock("account/a", wait: .upTo(.seconds(50))) { _ in bank["a"] = 50 }
            #expect(try await bank.decide(.approve(arguments: nil), agent) == .waiting && bank["a"] == 50)
            #expect("\(try await bank.runs.approvals().map(\.question.reason))".contains("changed after the run"))
            #expect(try await bank.decide(.approve(arguments: nil), agent) == .completed && bank["a"] == 30)
        }
    }
}
