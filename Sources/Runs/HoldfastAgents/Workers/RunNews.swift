import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// Tells a waiting caller whether its run may have changed.
final class RunNews: Sendable {
    private struct State {
        var isListening: Bool = false
        var hasNews: Bool = false
    }

    let wakeUp = WakeUp()
    private let state = Mutex(State())

    /// Whether there was a message since the last call. Without a subscription there may always have been one.
    func take() -> Bool { state.withLock { exchange(&$0.hasNews, with: false) || !$0.isListening } }

    func listen(to run: String, in store: RunStore) async {
        await store.withSubscriber { subscriber in
            // The first event confirms the subscription, so the look after it leaves no gap.
            for await event in subscriber.messages(on: store.key(.watch, run)) {
                state.withLock { $0 = State(isListening: event != .interrupted, hasNews: true) }
                wakeUp.signal()
            }
        }
        state.withLock { $0.isListening = false }
    }
}
