public import HoldfastRuntime

extension StoreDiagnosis {
    /// Asks the store and its Sentinels or its cluster about themselves. It changes nothing, and also works if servers
    /// are down.
    public static func examine(
        _ store: RedisConfiguration, transport: any ByteTransport = NIOTransport(), runtime: any Runtime = LiveRuntime()
    ) async -> StoreDiagnosis {
        var diagnosis: StoreDiagnosis = StoreDiagnosis(server: store.location, requiredReplicas: store.replicas)
        var address: RedisAddress? = store.address
        if let name = store.sentinels?.name {
            var reports: [Result<SentinelReport, RedisError>] = []
            for sentinel in store.ofSentinels {
                reports.append(
                    await ask(sentinel, transport, runtime) { client throws(RedisError) in
                        try await SentinelReport.read(name, from: client)
                    })
            }
            address = diagnosis.judge(Array(zip(store.ofSentinels.map(\.address), reports)))
        }
        if let partition = store.partition {
            var owner: PartitionOwner = PartitionOwner(partition)
            for node in partition.nodes {
                owner.record(await ask(store.direct(to: node), transport, runtime, ClusterNode.list(askingOn:)))
            }
            do { address = try owner.primary.get() } catch {
                diagnosis.failure = error.message
                diagnosis.add(error: "no node names the primary (\(error.message))", "start them, or check the URL")
                return diagnosis
            }
        }
        guard let address else {
            diagnosis.failure = "no Sentinel names the primary"
            return diagnosis
        }
        diagnosis.server = address.description
        switch await ask(store.direct(to: address), transport, runtime, settings) {
        case .success(let settings): diagnosis.judge(settings)
        case .failure(let error):
            diagnosis.failure = error.message
            diagnosis.add(error: "it does not answer (\(error.message))", "start it, or check its URL")
        }
        return diagnosis
    }

    /// The fields of INFO, and `appendfsync`, as far as the server tells them.
    private static func settings(of client: RedisClient) async throws(RedisError) -> [String: String] {
        let replies: [Result<RedisReply, RedisError>] = try await client.pipeline([
            RedisCommand("INFO"), RedisCommand("CONFIG", "GET", "appendfsync"),
        ])
        if case .failure(let error) = replies[0], error.code != .server { throw error }
        var fields: [String: String] = ServerInfo.fields(of: (try? replies[0].get())?.text ?? "")
        fields["appendfsync"] = (try? replies[1].get())?.array?.last?.text
        return fields
    }

    private static func ask<Value>(
        _ server: RedisConfiguration, _ transport: any ByteTransport, _ runtime: any Runtime,
        _ question: (RedisClient) async throws(RedisError) -> Value
    ) async -> Result<Value, RedisError> {
        var server: RedisConfiguration = server
        if !server.isConnectTimeoutSet { server.connectTimeout = .seconds(2) }
        server.failoverTimeout = .zero
        let client: RedisClient = RedisClient(server, transport: transport, runtime: runtime)
        let result: Result<Value, RedisError>
        do { result = .success(try await question(client)) } catch { result = .failure(error) }
        await client.close(grace: .zero)
        return result
    }
}
