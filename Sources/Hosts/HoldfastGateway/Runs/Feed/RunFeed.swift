import HoldfastAgents
import HoldfastJobs
import HoldfastRedis
import Synchronization

/// Brings the news of runs to the requests that wait for them.
///
/// All of them share one connection to each partition of the store. Those that follow the same run also share a
/// subscription, and the entries that it announces: they are read once for all.
final class RunFeed: Sendable {
    private struct Watched {
        weak var run: WatchedRun?
        let identity: ObjectIdentifier
    }

    /// By the identity of their partitions' clients.
    private let subscribers: [ObjectIdentifier: RedisSubscriber]
    private let runs: AgentRuns
    private let keys: RQKeys
    private let watched = Mutex<[String: Watched]>([:])

    init(_ client: RedisClient, keys: RQKeys) {
        subscribers = Dictionary(client.partitions.map { (ObjectIdentifier($0), $0.shardSubscriber()) }) { one, _ in one
        }
        runs = AgentRuns(client, keys: keys)
        self.keys = keys
    }

    /// Begins to follow a run, until the reader is gone. Its first wait ends when the end of the journal is known.
    func reader(of run: String, wantsText: Bool = false) -> RunReader {
        let found = watched.withLock { watched in
            if let known = Self.find(run, in: watched) { return known }
            let new = WatchedRun(run, runs) { [weak self] in self?.forget(run, $0) }
            watched[run] = Watched(run: new, identity: ObjectIdentifier(new))
            new.listen { [subscribers, keys] partition in
                // The name of the channel is part of the store's format, see RunScripts.
                subscribers[ObjectIdentifier(partition)]?.messages(on: "\(keys.on(partition).prefix):hf:watch:\(run)")
            }
            return new
        }
        return found.join(wantsText: wantsText)
    }

    /// Whether a run has ended, with no entry after a number. Nil if nobody follows it, so that it is not known here.
    func isOver(_ run: String, after number: Int) -> Bool? {
        watched.withLock { Self.find(run, in: $0) }?.isOver(after: number)
    }

    /// Looks for news that no subscription has announced, and lets all readers show their clients a sign of life.
    func beat() async {
        var isStoreWell = true
        for watched in watched.withLock({ Array($0.values) }) {
            guard let run = watched.run else { continue }
            if isStoreWell { isStoreWell = (try? await run.look()) != nil }
            run.wake()
        }
    }

    /// Ends the subscriptions. Readers are woken no more.
    func close() async { for subscriber in subscribers.values { await subscriber.close() } }

    // Swift 6.3.1 reads the weak reference of an entry that does not exist if this is an optional chain.
    private static func find(_ run: String, in watched: [String: Watched]) -> WatchedRun? {
        guard let entry = watched[run] else { return nil }
        return entry.run
    }

    /// Somebody else may already follow the run anew. To look at the object itself could free it within the lock.
    private func forget(_ run: String, _ identity: ObjectIdentifier) {
        watched.withLock { if $0[run]?.identity == identity { $0[run] = nil } }
    }
}
