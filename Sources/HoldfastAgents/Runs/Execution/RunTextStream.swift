import HoldfastRedis
import Synchronization

/// Publishes what happens while the model writes its answer, for processes that watch the run. Parts may be lost,
/// because they are not recorded. The journal gets the whole answer at the end.
final class RunTextStream: Sendable {
    private let store: RunStore
    private let run: String
    private let waiting = Mutex((text: "", delay: String?.none))

    init(_ run: String, _ store: RunStore) {
        self.run = run
        self.store = store
    }

    func add(_ text: String) { waiting.withLock { $0.text += text } }

    /// Tells why the answer is late.
    func explain(_ delay: String) { waiting.withLock { $0.delay = delay } }

    /// Publishes what was added since the last call.
    func flush() async throws(RunError) {
        let (text, delay) = waiting.withLock { waiting in
            defer { waiting = ("", nil) }
            return waiting
        }
        if !text.isEmpty { try await publish(.text(text)) }
        if let delay { try await publish(.delay(delay)) }
    }

    private func publish(_ signal: RunSignal) async throws(RunError) {
        let channel: String = store.key("watch", run)
        do throws(RunError) {
            _ = try await store.send(
                RedisCommand(store.client.publishing, RedisArgument(channel), RedisArgument(signal.bytes)))
        } catch {
            // The run goes on if the store's user lacks the channel.
            guard case .store(let refusal) = error, refusal.serverPrefix == "NOPERM" else { throw error }
        }
    }
}
