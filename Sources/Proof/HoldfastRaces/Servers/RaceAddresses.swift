/// The URLs through which the code under test must reach its servers, so that the search sees its commands.
public struct RaceAddresses: Sendable {
    /// No client accepts it. With an empty or missing variable, a client would fall back on a server of its own choice.
    private static let missing: String = "no-server-in-this-test://"

    var urls: [ServerRole: [String]] = [:]

    public var redis: String { list(.redis) }
    /// Nil if the test has no PostgreSQL.
    public var postgres: String? { urls[.postgres]?.first }
    /// The nodes for another library's Redlock. It is empty unless the test has asked for lock nodes.
    public var redisNodes: [String] { urls[.redisNode] ?? [] }
    /// The lock nodes for Holdfast's own locks.
    public var lockNodes: [String] { urls[.lockNode] ?? [] }
    /// The first of ``lockNodes``, which is the only one unless the test has asked for more.
    public var lockNode: String { lockNodes.first ?? Self.missing }
    /// The store for Holdfast's own values and runs.
    public var store: String { list(.store) }

    /// The variables that lead a process to these servers.
    public var environment: [String: String] {
        var variables = [
            "REDIS_URL": redis, "DATABASE_URL": list(.postgres), "HOLDFAST_NODES": list(.lockNode),
            "HOLDFAST_STORE": store, "HOLDFAST_ARCHIVE": "",
        ]
        if !redisNodes.isEmpty { variables["REDIS_NODES"] = list(.redisNode) }
        return variables
    }

    private func list(_ role: ServerRole) -> String { urls[role]?.joined(separator: ",") ?? Self.missing }
}
