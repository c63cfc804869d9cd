/// A change of a client's connection. After a restart of the server, `connected` has another `runID`.
public enum ConnectionEvent: Sendable, Hashable {
    case connected(ServerInfo)
    /// An established connection ended.
    case disconnected(RedisError)
    /// An attempt failed; the next follows after `pause`.
    case attemptFailed(RedisError, pause: Duration)
}
