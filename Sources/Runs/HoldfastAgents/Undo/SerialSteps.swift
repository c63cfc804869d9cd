import HoldfastRuntime
import Synchronization

/// Makes the steps of the engine's own programs, which ask for one step after the other.
struct SerialSteps {
    /// The driver knows why the run has halted, and ignores this end.
    static let halted = RunEnd(.failed, reason: "the run has halted")

    private final class Replies: Sendable {
        let state = Mutex<(count: Int64, last: StepResult?)>((0, nil))
    }

    private let channel: StepChannel
    private let replies = Replies()

    init(_ driver: inout StepDriver) {
        channel = driver.openChannel(isIndependent: false, keepsCheckpoints: false) { [replies] reply in
            if case .results(let results, _) = reply { replies.state.withLock { $0.last = results.first?.result } }
        }
    }

    /// - Returns: nil if the run waits, or cannot go on in this worker.
    func perform(_ order: StepOrder, on driver: inout StepDriver) async -> StepResult? {
        var message = CodeMessage()
        let id: Int64 = replies.state.withLock { state in
            state = (state.count + 1, nil)
            return state.count
        }
        message.steps = [(id, order)]
        channel.post(message)
        while true {
            if let result = replies.state.withLock({ $0.last }) { return result }
            guard !channel.hasEnded, !Task.isCancelled, (try? await driver.advance()) != nil else { return nil }
            if replies.state.withLock({ $0.last == nil }) { await driver.wait() }
        }
    }

    func finish(_ end: RunEnd, on driver: inout StepDriver) async -> RunEnd {
        channel.finish(end)
        try? await driver.advance()
        return end
    }
}
