import HoldfastRedis
import HoldfastRuntime
import HoldfastValues

/// Finds out whether a release before 0.3.0 has used a store. Those recorded no ``LockChoice``, so their processes may
/// still take locks on lock nodes that nobody here knows of.
package enum EarlierRelease {
    /// Later releases put this field into the records of their runs and workers.
    package static let absentField: String = "hf_choice"

    static let refusal: String =
        "an earlier release has used this store, perhaps with lock nodes: name them in HOLDFAST_NODES, or, if there "
        + "are none, run 'holdfast cluster move --to-store' once"

    /// A search of a huge store sees a random part of it.
    private static let searchTime: Duration = .seconds(4)
    /// The tokens of lock nodes begin at 0, and those of a store far above this.
    private static let smallestStoreToken: Int64 = 1 << 40

    static func hasUsed(_ store: RedisClient, prefix: String) async throws(RedisError) -> Bool {
        var isFound: Bool = false
        let deadline: Instant = store.runtime.now.advanced(by: searchTime)
        try await store.scan(until: deadline) { keys throws(RedisError) in
            let questions: [RedisCommand] = isFound ? [] : keys.compactMap { question(about: $0, prefix: prefix) }
            if questions.isEmpty { return }
            for result in try await store.pipeline(questions) {
                switch result {
                case .success(let reply): isFound = isFound || isEvidence(reply.array ?? [])
                // The key is another program's.
                case .failure(let error) where error.code == .server: break
                case .failure(let error): throw error
                }
            }
        }
        return isFound
    }

    private static func question(about key: [UInt8], prefix: String) -> RedisCommand? {
        let name: String = String(decoding: key, as: UTF8.self)
        let absent: RedisArgument = RedisArgument(absentField)
        if name.hasPrefix("\(prefix)resource:") { return RedisCommand("HMGET", RedisArgument(key), "fence") }
        if name.contains(RunKey.infix) { return RedisCommand("HMGET", RedisArgument(key), "digest", absent) }
        if name.contains(":worker:") {
            return RedisCommand("HMGET", RedisArgument(key), "hf_instance", absent, "death")
        }
        return nil
    }

    private static func isEvidence(_ fields: [RedisReply]) -> Bool {
        guard let first = fields.first, !first.isNull else { return false }
        if fields.count == 1 { return first.integer.map { $0 < smallestStoreToken } ?? false }
        return fields.dropFirst().allSatisfy(\.isNull)
    }
}
