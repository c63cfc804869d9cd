import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// Collects the signals of a run for one reader of its stream.
final class StreamInbox: Sendable {
    struct News: Sendable {
        var entries: [StreamEntry] = []
        var bytes: Int = 0
        var needsRead: Bool = false
        var hasReconnected: Bool = false
        var isHeartbeat: Bool = false
    }

    /// A reader that is further behind reads from the store.
    private static let mostBytes: Int = 64 << 10

    private let news: Mutex<News> = Mutex(News())
    private let isSubscribed: Atomic<Bool> = Atomic(false)
    private let hasNews: WakeUp = WakeUp()

    func next() async throws -> News {
        await hasNews.wait()
        try Task.checkCancellation()
        return news.withLock { exchange(&$0, with: News()) }
    }

    func requestRead() { change { $0.needsRead = true } }

    /// Returns when the task is cancelled, or the store refuses the channel.
    func listen(to events: AsyncStream<RedisSubscriber.Event>, of run: String, _ cipher: StoreCipher) async {
        for await event in events {
            guard case .message(let bytes) = event else {
                isSubscribed.store(event == .subscribed, ordering: .relaxed)
                change { ($0.needsRead, $0.hasReconnected) = (true, true) }
                continue
            }
            switch RunSignal(bytes, of: run, cipher) {
            case .news: requestRead()
            case .streamed(let entries):
                change { news in
                    news.bytes += bytes.count
                    if news.bytes > Self.mostBytes { news.needsRead = true } else { news.entries += entries }
                }
            case .delay: break
            }
        }
        isSubscribed.store(false, ordering: .relaxed)
    }

    /// Has the reader ask the store at each heartbeat, and more often while there is no subscription.
    func poll(heartbeat: Duration, _ runtime: any Runtime) async {
        var due: Instant = runtime.now.advanced(by: heartbeat)
        while true {
            let pause: Duration = isSubscribed.load(ordering: .relaxed) ? heartbeat : AgentRuns.pollInterval
            do { try await runtime.sleep(until: min(due, runtime.now.advanced(by: pause))) } catch { return }
            if runtime.now >= due {
                due = runtime.now.advanced(by: heartbeat)
                change { ($0.needsRead, $0.isHeartbeat) = (true, true) }
            } else if !isSubscribed.load(ordering: .relaxed) {
                requestRead()
            }
        }
    }

    private func change(_ body: (inout News) -> Void) {
        news.withLock { body(&$0) }
        hasNews.signal()
    }
}
