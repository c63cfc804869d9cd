import HoldfastCluster
import HoldfastLocks
package import HoldfastRuntime

/// The servers that an adapter asks for, which `verify` starts if the user names none.
package struct NodeRequest: Sendable, Hashable, CustomStringConvertible {
    enum Server: String, Sendable { case redis, postgresql }

    /// For an adapter that does not say what it needs.
    package static let standard: NodeRequest = NodeRequest(count: 3, server: .redis)
    package static let postgreSQL: NodeRequest = NodeRequest(count: 1, server: .postgresql)
    private static let counts: ClosedRange<Int> = 1...9

    package let count: Int
    let server: Server

    package var description: String {
        "\(count) \(server == .redis ? "Redis" : "PostgreSQL") server\(count == 1 ? "" : "s")"
    }

    /// Starts the adapter once, only to ask it. An earlier adapter may fail at that question in any way.
    private static func answer(of adapter: String, _ runtime: any Runtime) async throws -> AdapterReply.Answer? {
        let process = try await AdapterProcess.start(adapter, log: "/dev/null", runtime: runtime)
        let answer: AdapterReply.Answer? = try? await process.ask(
            AdapterRequest(.describe), within: AdapterProcess.startDeadline)
        await process.stop()
        return answer
    }

    /// The servers that the adapter names, also of a kind that cannot be started; nil if it does not say.
    package static func needs(of adapter: String) async throws -> AdapterReply.Answer? {
        try await answer(of: adapter, LiveRuntime())
    }

    /// - Returns: Nil if the adapter does not say.
    package static func of(_ adapter: String, runtime: any Runtime = LiveRuntime()) async throws -> NodeRequest? {
        let answer: AdapterReply.Answer? = try await answer(of: adapter, runtime)
        guard let answer, answer.nodes != nil || answer.server != nil else { return nil }
        guard let server = Server(rawValue: answer.server ?? "redis") else {
            throw ChaosError(
                "only redis and postgresql can be started, not '\(answer.server ?? "")': give its URLs with --nodes",
                isUsage: true)
        }
        let count: Int = answer.nodes ?? 1
        guard counts.contains(count), server == .redis || count == 1 else {
            throw ChaosError(
                "an adapter can ask for 1 to \(counts.upperBound) Redis servers or one of PostgreSQL, not for \(count)",
                isUsage: true)
        }
        return NodeRequest(count: count, server: server)
    }

    /// Runs `body` with the URLs of new servers.
    package func withServers<Value>(runtime: any Runtime, _ body: ([String]) async throws -> Value) async throws
        -> Value
    {
        if server == .postgresql { return try await TemporaryPostgres.with(runtime: runtime) { try await body([$0]) } }
        // These never restart, so they need not wait for the disk.
        return try await withLockNodes(count, fsync: .never, runtime: runtime) { try await body($0.nodeURLs) }
    }
}

/// Runs `body` with new Redis servers that any library can use, also Holdfast.
func withLockNodes<Value>(
    _ count: Int, fsync: AppendFsync, runtime: any Runtime, _ body: (LocalCluster) async throws -> Value
) async throws -> Value {
    try await withTemporaryCluster(nodes: count, stores: 0, nodeFsync: fsync, runtime: runtime) { cluster in
        _ = try await LockCluster.initialize(try LockClusterConfiguration(urls: cluster.nodeURLs), runtime: runtime)
        return try await body(cluster)
    }
}
