package import HoldfastRedis
import Synchronization

/// Gives all users of a client the same object, for as long as one of them keeps it. ``AgentRuns`` is a value that
/// callers make at will, so it cannot own such an object.
package final class SharedByClient<Object: AnyObject & Sendable>: Sendable {
    private struct Entry {
        weak var client: RedisClient?
        weak var object: Object?
    }

    private let entries: Mutex<[Entry]> = Mutex([])

    package init() {}

    package func object(for client: RedisClient, make: () -> Object) -> Object {
        entries.withLock { entries in
            for entry in entries where entry.client === client { if let known = entry.object { return known } }
            let new: Object = make()
            entries = entries.filter { $0.object != nil } + [Entry(client: client, object: new)]
            return new
        }
    }
}
