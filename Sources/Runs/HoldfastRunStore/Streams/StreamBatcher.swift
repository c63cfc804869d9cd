import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// Sends the output of all runs of a partition, with one script call for many runs. Its task ends when the last writer
/// is gone.
final class StreamBatcher: Sendable {
    private final class Backlog: Sendable {
        /// An execution that has ended no longer retries its batch.
        struct Entry { weak var writer: StreamWriter? }

        let entries: Mutex<[Entry]> = Mutex([])
        let hasEntries: WakeUp = WakeUp()
        let isAwaited: WakeUp = WakeUp()
    }

    /// The pause after a batch. Without it, a store that answers quickly would get one call for each token.
    private static let pause: Duration = .milliseconds(1)
    private static let mostRuns: Int = 128

    private let backlog: Backlog
    private let task: OwnedTask

    static func shared(by client: RedisClient) -> StreamBatcher {
        client.storage.shared { StreamBatcher(client) }
    }

    private init(_ client: RedisClient) {
        let backlog: Backlog = Backlog()
        self.backlog = backlog
        task = client.runtime.own(on: client.strand.executor) {
            while await backlog.hasEntries.wait() {
                backlog.isAwaited.reset()
                let entries: [Backlog.Entry] = backlog.entries.withLock { exchange(&$0, with: []) }
                for first in stride(from: 0, to: entries.count, by: Self.mostRuns) {
                    await Self.send(entries[first...].prefix(Self.mostRuns).compactMap(\.writer), to: client)
                }
                await backlog.isAwaited.wait(atMost: Self.pause, client.strand)
            }
        }
    }

    func schedule(_ writer: StreamWriter) {
        backlog.entries.withLock { $0.append(Backlog.Entry(writer: writer)) }
        backlog.hasEntries.signal()
    }

    /// Ends the pause, because a run waits for its batch.
    func hurry() { backlog.isAwaited.signal() }

    private static func send(_ writers: [StreamWriter], to client: RedisClient) async {
        if writers.isEmpty { return }
        let arguments: [RedisArgument] = writers.flatMap { $0.takeBatch() }
        do {
            var replies: ArraySlice<RedisReply> =
                try await client.run(StreamScripts.append, keys: [], arguments: arguments, idempotent: true).array?[...]
                ?? []
            for writer in writers { writer.finishBatch(replies.popFirst()?.text == "lost" ? .lostOwnership : .done) }
        } catch {
            if error.isWorthRetrying { try? await client.runtime.sleep(for: .milliseconds(100)) }
            for writer in writers { writer.finishBatch(error.isWorthRetrying ? .retry : .done) }
        }
    }
}

extension RedisError {
    /// Whether the store may take the same command later.
    var isWorthRetrying: Bool {
        code == .server ? isPassing || serverPrefix == "OOM" : code != .cancelled && code != .closed
    }
}
