/// The URLs through which the code under test must reach its servers, so that the search sees its commands.
public struct RaceAddresses: Sendable {
    /// No client accepts it. With an empty or missing variable, a client would fall back on a server of its own choice.
    private static let missing: String = "no-server-in-this-test://"

    var urls: [ServerRole: String] = [:]

    public var redis: String { urls[.redis] ?? Self.missing }
    /// Nil if the test has no PostgreSQL.
    public var postgres: String? { urls[.postgres] }
    /// The lock node for Holdfast's own locks.
    public var lockNode: String { urls[.lockNode] ?? Self.missing }
    /// The store for Holdfast's own values and runs.
    public var store: String { urls[.store] ?? Self.missing }

    /// The variables that lead a process to these servers.
    public var environment: [String: String] {
        [
            "REDIS_URL": redis, "DATABASE_URL": postgres ?? Self.missing, "HOLDFAST_NODES": lockNode,
            "HOLDFAST_STORE": store, "HOLDFAST_ARCHIVE": "",
        ]
    }
}
