/// A note that a program leaves on a server which it has just created, so that a lock cluster can begin there at once.
/// A blank server proves nothing, because it may have lost its data. The note ends with a restart, with the data, or
/// when it is used.
package enum NewServer: String, Sendable, CaseIterable {
    /// No lease can be out, but resources may remember the tokens of an earlier cluster.
    case lasting
    /// It serves one test or demonstration, and so do its resources.
    case throwAway

    private static let key: RedisArgument = "holdfast:new"

    package func note(on client: RedisClient) async throws(RedisError) {
        let text = "\(rawValue) \(try await client.ready().runID)"
        try await client.send(RedisCommand("SET", Self.key, RedisArgument(text)))
    }

    /// Removes the note, and returns it if it is about the server's present run.
    package static func take(from client: RedisClient) async throws(RedisError) -> NewServer? {
        guard let text = try await client.send(RedisCommand("GET", key).idempotent).text else { return nil }
        try await client.send(RedisCommand("DEL", key).idempotent)
        let runID = try await client.ready().runID
        return allCases.first { text == "\($0.rawValue) \(runID)" }
    }
}
