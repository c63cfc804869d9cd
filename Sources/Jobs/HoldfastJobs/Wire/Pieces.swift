import HoldfastRedis
import HoldfastRuntime

extension RedisClient {
    /// Repeats a call of a script until it returns that there is nothing more to do. After each call it pauses for as
    /// long as the call has taken, so that other clients have the server for at least half of the time.
    func inPieces(_ piece: () async throws(RedisError) -> Bool) async throws(RedisError) {
        _ = try await inPieces(limit: .max, piece)
    }

    /// - Returns: Whether there is more to do after `limit` calls.
    func inPieces(limit: Int, _ piece: () async throws(RedisError) -> Bool) async throws(RedisError) -> Bool {
        for _ in 0..<limit {
            let began: Instant = runtime.now
            guard try await piece() else { return false }
            // A cancelled task does not pause. Its next call throws.
            try? await runtime.sleep(for: began.duration(to: runtime.now))
        }
        return true
    }

    /// The members of a set, read in pages. Members that others add or remove meanwhile may be missing.
    func members(of key: String) async throws(RedisError) -> Set<String> {
        var members: Set<String> = []
        var cursor = "0"
        repeat {
            let reply = try await send(
                RedisCommand("SSCAN", RedisArgument(key), RedisArgument(cursor), "COUNT", 1000).idempotent)
            let parts = reply.array ?? []
            cursor = parts.first?.text ?? "0"
            members.formUnion((parts.last?.array ?? []).compactMap(\.text))
        } while cursor != "0"
        return members
    }

    /// The server's time.
    func time() async throws(RedisError) -> WallTime {
        let reply = try await send(RedisCommand("TIME").idempotent)
        let parts = (reply.array ?? []).compactMap(\.text).compactMap { Int64($0) }
        guard parts.count == 2 else {
            throw RedisError(.unexpectedReply, .answered, "TIME answered \(reply)", server: server)
        }
        return WallTime(microseconds: parts[0] * 1_000_000 + parts[1])
    }
}
