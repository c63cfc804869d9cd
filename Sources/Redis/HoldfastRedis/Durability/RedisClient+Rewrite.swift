import HoldfastRuntime

/// A server's append-only file keeps deleted data until the server rewrites it.
extension RedisClient {
    private static let rewriteTimeout: Duration = .seconds(30)

    private struct Unrewritten: Error, CustomStringConvertible { let description: String }

    /// Lets every server of the store rewrite its append-only file, and waits for that.
    /// - Returns: The servers whose files may still have deleted data, each with the reason.
    package func rewriteAppendOnlyFiles() async throws(RedisError) -> [String: String] {
        var primaries: [RedisAddress] = []
        for partition in partitions {
            let address = try await partition.connectionThroughFailover().pipeline.address
            if !primaries.contains(address) { primaries.append(address) }
        }
        let shards = await primaries.concurrentMap { await self.rewriteShard(of: $0) }
        return Dictionary(shards.joined().map { $0 }) { first, _ in first }
    }

    private func rewriteShard(of primary: RedisAddress) async -> [(String, String)] {
        var info: [String: String] = [:]
        let own = await withServer(primary) { server in
            info = try await server.info()
            try await server.rewrite()
        }
        let offset = info["master_repl_offset"].flatMap { Int64($0) } ?? 0
        let replicas = StoreDiagnosis.Replica.list(in: info).compactMap(\.address)
        let others = await replicas.concurrentMap { replica in
            await self.withServer(replica) { server in
                try await server.wait("it has not received the deletions") {
                    $0["slave_repl_offset"].flatMap { Int64($0) } ?? 0 >= offset
                }
                try await server.rewrite()
            }
        }
        return ([own] + others).compactMap(\.self)
    }

    /// - Returns: The server and the reason if `body` throws.
    private func withServer(
        _ address: RedisAddress, _ body: (RedisClient) async throws -> Void
    ) async -> (String, String)? {
        var direct = configuration.direct(to: address)
        direct.failoverTimeout = .zero
        let server = RedisClient(direct, transport: link.transport, runtime: runtime)
        var reason: String?
        do { try await body(server) } catch { reason = (error as? RedisError)?.message ?? "\(error)" }
        await server.close(grace: .zero)
        return reason.map { (address.description, $0) }
    }

    private func rewrite() async throws {
        guard try await info()["aof_enabled"] != "0" else { return }
        let isIdle = { !StoreSettings.isRewriting($0) }
        // A rewrite that is under way may have begun before the deletions.
        try await wait("an earlier rewrite has not ended", until: isIdle)
        do { try await send(RedisCommand("BGREWRITEAOF")) } catch {
            // Somebody else has begun one since, which serves as well.
            if isIdle(try await info()) { throw error }
        }
        try await wait("the rewrite has not ended", until: isIdle)
        guard try await info()["aof_last_bgrewrite_status"] == "ok" else {
            throw Unrewritten(description: "the rewrite has failed, and the server's log says why")
        }
    }

    private func wait(_ complaint: String, until isDone: ([String: String]) -> Bool) async throws {
        let deadline = runtime.now.advanced(by: Self.rewriteTimeout)
        while !isDone(try await info()) {
            guard runtime.now < deadline else {
                throw Unrewritten(description: "\(complaint) after \(Self.rewriteTimeout.seconds) s")
            }
            try await runtime.sleep(for: .milliseconds(20))
        }
    }

    private func info() async throws(RedisError) -> [String: String] {
        ServerInfo.fields(of: try await send(RedisCommand("INFO").idempotent).text ?? "")
    }
}

extension StoreDiagnosis.Replica {
    fileprivate var address: RedisAddress? {
        guard let colon = server.lastIndex(of: ":"), let port = Int(server[colon...].dropFirst()) else { return nil }
        return .tcp(host: String(server[..<colon]), port: port)
    }
}
