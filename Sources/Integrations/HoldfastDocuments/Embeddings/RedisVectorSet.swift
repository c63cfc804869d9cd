import GRDB
package import HoldfastRedis

/// The vectors of a collection in a vector set of Redis 8, which searches millions of them.
///
/// The set holds no texts. If it is lost, make it again with ``DocumentCollection/restoreVectors()``.
package struct RedisVectorSet: VectorIndex {
    private let client: RedisClient
    private let key: String

    /// - Parameter key: The key of the vector set. No other collection may use it.
    package init(_ client: RedisClient, key: String) {
        self.client = client
        self.key = key
    }

    package func add(_ parts: [(part: Int64, vector: [Float])]) async throws(DocumentError) {
        try await send(
            parts.map { part, vector in
                let bytes = vector.withUnsafeBytes { Array($0) }
                return RedisCommand("VADD", RedisArgument(key), "FP32", RedisArgument(bytes), RedisArgument("\(part)"))
                    .idempotent
            })
    }

    package func remove(_ parts: [Int64]) async throws(DocumentError) {
        try await send(parts.map { RedisCommand("VREM", RedisArgument(key), RedisArgument("\($0)")).idempotent })
    }

    package func nearest(to vector: [Float], count: Int) async throws(DocumentError) -> [Int64] {
        let bytes = vector.withUnsafeBytes { Array($0) }
        // The more candidates the search keeps, the fewer neighbours it misses.
        let command = RedisCommand(
            "VSIM", RedisArgument(key), "FP32", RedisArgument(bytes), "COUNT", RedisArgument("\(count)"), "EF",
            RedisArgument("\(max(200, 2 * count))")
        ).idempotent
        return try await send([command])[0].array?.compactMap { $0.text.flatMap { Int64($0) } } ?? []
    }

    @discardableResult
    private func send(_ commands: [RedisCommand]) async throws(DocumentError) -> [RedisReply] {
        if commands.isEmpty { return [] }
        do throws(RedisError) {
            return try await client.pipeline(commands).map { reply throws(RedisError) in try reply.get() }
        } catch {
            if error.code == .cancelled { throw DocumentError(.cancelled, "cancelled while Redis was asked") }
            let isOld = "\(error)".contains("unknown command")
            throw DocumentError(.service, isOld ? "the server has no vector sets, which need Redis 8" : "\(error)")
        }
    }
}

extension DocumentCollection {
    /// Adds the vectors of all documents to ``VectorIndex`` again, for one that is new or has lost its data.
    public func restoreVectors() async throws(DocumentError) {
        guard let local = storage as? CollectionFile, let vectors = local.vectors else { return }
        var last: Int64 = 0
        while true {
            let after = last
            let parts: [(part: Int64, vector: [Float])] = try await local.file.read { db in
                try Row.fetchAll(
                    db, sql: "SELECT part, value FROM vector WHERE part > ? ORDER BY part LIMIT 256", arguments: [after]
                ).map { row in (row[0], Vector.floats(row[1])) }
            }
            guard let end = parts.last?.part else { return }
            try await vectors.add(parts)
            last = end
        }
    }
}
