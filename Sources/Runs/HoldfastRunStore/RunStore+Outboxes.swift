import HoldfastCrypto
import HoldfastRedis
import HoldfastRuntime

/// Lets a user's database notice that it works with another store, or with an earlier state of this one.
extension RunStore {
    /// A random id, which backups keep.
    package func storeID() async throws(RunError) -> String {
        let name = RedisArgument(key(.outbox, "store"))
        if let id = try await send(RedisCommand("GET", name)).text { return id }
        _ = try await send(RedisCommand("SET", name, RedisArgument(client.runtime.randomHex(bytes: 8)), "NX"))
        return try await storeID()
    }

    /// Replaces the mark of the last row that the store has got from an outbox, if it is still `expected`.
    /// - Returns: the mark afterwards. It is 0 before the first row.
    package func mark(outbox: String, from expected: Int64, to mark: Int64) async throws(RunError) -> Int64 {
        let arguments = [RedisArgument(outbox), RedisArgument(expected), RedisArgument(mark)]
        return try await call(Self.markScript, arguments).integer ?? 0
    }

    /// The form in which an outbox keeps rows that it has sent.
    package func seal(outboxRow row: String) async throws(RunError) -> String {
        try await cipher.currentSealer().ring?.sealedText(Array(row.utf8), for: .outbox) ?? row
    }

    package func open(outboxRow row: String) throws(RunError) -> String {
        String(decoding: try cipher.open(Array(row.utf8), for: .outbox, as: .text), as: UTF8.self)
    }

    static let markScript = RedisScript(
        ofRuns: "agent.outbox.mark", parameters: "outbox expected new",
        contract: """
            Compares and sets the mark of an outbox.

            - ARGV: prefix; the outbox; the expected mark; the new one.
            - Returns: the mark afterwards.
            Atomic: a store that was restored since the relay has looked keeps its earlier mark.
            """,
        """
        local key = $prefix .. $runTail.outboxMarks
        local mark = redis.call('HGET', key, $arg.outbox) or '0'
        if mark ~= $arg.expected or mark == $arg.new then return mark end
        redis.call('HSET', key, $arg.outbox, $arg.new)
        return $arg.new
        """)
}
