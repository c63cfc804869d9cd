import HoldfastRedis

/// Says which children have ended since a worker last looked, so that it need not poll all of them after each one.
///
/// A run's record has the causes of its last wakes, in the fields `woke:N`. If one is missing, because it is too old or
/// an earlier release has woken the run, any result may have arrived.
package enum WakeCauses {
    private static let most: Int = 1024

    /// `noteCause(id, number, child)` records that a wake comes from the end of a child, or with '' from no result.
    static let lua: String = """
        local function noteCause(id, number, child)
          if child == '' and call('EXISTS', children(id)) == 0 then return end
          call('HSET', run(id), $runFamily.woke .. int(number % \(most)), int(number) .. ' ' .. child)
        end
        """

    /// - Returns: the children whose ends are among these wakes; nil if a cause is unknown.
    package static func children(
        of run: String, wakes: ClosedRange<Int>, in store: RunStore
    ) async throws(RunError) -> Set<String>? {
        guard wakes.count <= most else { return nil }
        let fields: [RedisArgument] = wakes.map { RedisArgument("woke:\($0 % most)") }
        let reply: RedisReply = try await store.send(
            RedisCommand("HMGET", arguments: [RedisArgument(store.recordKey(run))] + fields))
        let causes: [String] = zip(wakes, reply.array ?? []).compactMap { number, cause in
            let (start, bytes): ([UInt8], [UInt8]) = (Array("\(number) ".utf8), cause.bytes ?? [])
            return bytes.starts(with: start) ? String(decoding: bytes.dropFirst(start.count), as: UTF8.self) : nil
        }
        return causes.count == wakes.count ? Set(causes) : nil
    }
}
