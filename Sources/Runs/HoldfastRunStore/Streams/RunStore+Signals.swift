package import HoldfastRedis

extension RunStore {
    /// Lends the subscriber that all readers of this partition share. It disconnects a second after the last one has
    /// left, so that readers which follow each other need no new connection.
    package func withSubscriber(_ body: (RedisSubscriber) async throws -> Void) async rethrows {
        let subscriber: RedisSubscriber = client.storage.shared(client.shardSubscriber)
        defer { _ = client.strand.schedule(after: .seconds(1)) { withExtendedLifetime(subscriber) {} } }
        try await body(subscriber)
    }

    /// Tells those who watch a run why it does not go on. The message may be lost.
    package func announce(delay reason: String, of run: String) async {
        let message: RedisArgument = RedisArgument(RunSignal.bytes(ofDelay: reason))
        _ = try? await send(RedisCommand(client.publishing, RedisArgument(key(.watch, run)), message))
    }
}
