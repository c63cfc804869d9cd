package import HoldfastRuntime

extension RedisClient {
    /// Passes the keys that begin with `prefix` to `body`, a page at a time. On a cluster these are the keys of this
    /// client's own partition. A key may come twice.
    /// - Returns: False if `deadline` came before the last page.
    @discardableResult
    package func scan(
        prefix: String = "", page: Int = 1000, until deadline: Instant? = nil,
        _ body: ([[UInt8]]) async throws(RedisError) -> Void
    ) async throws(RedisError) -> Bool {
        let pattern: String = configuration.key(prefix).replacing(/[*?\[\]\\]/) { "\\\($0.output)" } + "*"
        var cursor: String = "0"
        repeat {
            if let deadline, runtime.now >= deadline { return false }
            let scan: RedisCommand = RedisCommand(
                "SCAN", RedisArgument(cursor), "MATCH", RedisArgument(pattern), "COUNT", RedisArgument(page))
            let reply: [RedisReply] = try await send(scan.idempotent).array ?? []
            let keys: [[UInt8]] = (reply.last?.array ?? []).compactMap(\.bytes)
            if !keys.isEmpty { try await body(keys) }
            cursor = reply.first?.text ?? "0"
        } while cursor != "0"
        return true
    }

    /// Deletes the keys that begin with `prefix`, in all partitions.
    package func deleteKeys(prefix: String) async throws(RedisError) {
        for partition in partitions {
            try await partition.scan(prefix: prefix) { keys throws(RedisError) in
                try await partition.send(RedisCommand("UNLINK", arguments: keys.map { RedisArgument($0) }).idempotent)
            }
        }
    }
}
