import HoldfastAgents
import HoldfastRuntime
import TestWorld
import Testing

/// The clock skips each pause, and every random pause is as long as it can be.
@Suite(.timeLimit(.minutes(1))) struct ToolRetryTests {
    private let runtime = ManualClock(skipping: .seconds(30), randomBits: .max)

    /// - Returns: the pauses between the attempts of a call that always fails, in milliseconds.
    private func pauses(
        _ effect: ToolEffect, _ retry: CallRetry? = nil, error: ToolError = .outcomeUnknown("down")
    ) async throws -> [Int] {
        var tool = AnyTool(name: "pay", description: "Pays.", effect: effect) { _, _ in throw error }
        tool.retry = retry
        let model = ScriptedModel(turns: [.init(calls: [.init("pay")]), .init(say: "end")])
        _ = try await Agent(model: model, tools: try ToolSet([tool]), runtime: runtime).run("go")
        return runtime.sleeps.map { Int(($0 / .milliseconds(1)).rounded()) }
    }

    @Test func anIdempotentCallIsTriedForTwoMinutes() async throws {
        let pauses = try await pauses(.idempotent)
        #expect(pauses.prefix(4) == [100, 200, 400, 800] && pauses.max() == 20_000 && pauses.reduce(0, +) == 120_000)
    }

    @Test func aCallThatMayRepeatItsEffectIsTriedThreeTimes() async throws {
        #expect(try await pauses(.unprotected(onUnknown: .repeat)) == [100, 200])
    }

    @Test func aToolHasItsOwnPolicy() async throws {
        let policy = CallRetry.within(.seconds(20), base: .seconds(1), factor: 3, longest: .seconds(7))
        #expect(try await pauses(.idempotent, policy) == [1000, 3000, 7000, 7000, 2000])
    }

    @Test func aChangedCopyOfTheDefaultKeepsItsThreeAttempts() async throws {
        var policy = CallRetry.steps
        policy.base = .seconds(1)
        #expect(try await pauses(.idempotent, policy) == [1000, 2000])
    }

    @Test func aPermanentErrorIsNotTriedAgain() async throws {
        #expect(try await pauses(.idempotent, error: .permanent("no such account")).isEmpty)
    }
}
