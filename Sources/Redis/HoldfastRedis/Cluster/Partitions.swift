import HoldfastRuntime

/// The whole store, seen as one `Part` for each partition. A store that is no cluster has one.
///
/// Only a part sends commands. So code that has the whole store must say which partitions it means, and cannot take
/// the first one for all.
package struct Partitions<Part: Sendable>: Sendable {
    private let store: RedisClient
    private let part: @Sendable (RedisClient) -> Part

    /// - Parameter part: Makes a part from the client of its partition.
    package init(of store: RedisClient, _ part: @escaping @Sendable (RedisClient) -> Part) {
        (self.store, self.part) = (store, part)
    }

    package var all: [Part] { store.partitions.map(part) }

    /// The part with the data that an installation has only once.
    package var first: Part { part(store.partitions[0]) }

    package subscript(partition: RedisClient) -> Part {
        precondition(!partition.isPartitioned, "this client stands for the whole store: choose one of its partitions")
        return part(partition)
    }

    /// A part that is up, for data of which every partition has a copy.
    package func anyAvailable() async -> Part { part(await store.firstAvailablePartition()) }

    /// Calls all parts at once, and fails if one does. Changes and decisions use this.
    package func concurrentMap<Value: Sendable, Failure: Error>(
        _ body: @escaping @Sendable (Part) async throws(Failure) -> Value
    ) async throws(Failure) -> [Value] {
        try await all.concurrentMap(body)
    }

    /// Calls the parts in turn. If one fails, the others are still called before its error is thrown.
    package func inTurn<Failure: Error>(_ body: (Part) async throws(Failure) -> Void) async throws(Failure) {
        var failure: Failure?
        for part in all {
            do { try await body(part) } catch { failure = failure ?? error }
        }
        if let failure { throw failure }
    }

    /// The parts that a list or a count reads: all, except those that a ``PartialRead`` reports as missing.
    package func readable() async -> [Part] {
        guard store.isPartitioned, case .skip(let read) = OutagePolicy.current else { return all }
        let answering: [RedisClient] = await read.answering(among: store.partitions)
        // If none answers, the read must fail instead of showing an empty store.
        return answering.isEmpty ? all : answering.map(part)
    }

    /// Calls the ``readable()`` parts at once.
    package func gather<Value: Sendable, Failure: Error>(
        _ body: @escaping @Sendable (Part) async throws(Failure) -> Value
    ) async throws(Failure) -> [Value] {
        try await readable().concurrentMap(body)
    }
}
