package import HoldfastRuntime

extension StoreDiagnosis {
    /// Asks the store and its Sentinels or its cluster about themselves. It changes nothing, and also works if servers
    /// are down. On a cluster it describes the first partition's shard, and adds the problems of the other shards.
    package static func examine(
        _ store: RedisConfiguration, transport: any ByteTransport = NIOTransport(), runtime: any Runtime = LiveRuntime()
    ) async -> StoreDiagnosis {
        var diagnosis = StoreDiagnosis(server: store.location, requiredReplicas: store.replicas ?? 0)
        var address: RedisAddress? = store.address
        var promotions: [RedisAddress: PromotionOrder] = [:]
        if let sentinels = store.sentinels {
            var tally: SentinelTally = SentinelTally(sentinels)
            var reports: [Result<SentinelReport, RedisError>] = []
            for sentinel in store.ofSentinels {
                reports.append(
                    await ask(sentinel, transport, runtime) { client throws(RedisError) in
                        try await SentinelReport.read(sentinels.name, from: client)
                    })
            }
            address = diagnosis.judge(Array(zip(store.ofSentinels.map(\.address), reports)))
            for (index, report) in reports.enumerated() { tally.record(report, from: index) }
            if let address { promotions[address] = tally.promotion }
        }
        var others: [RedisAddress] = []
        if let partition = store.partition {
            var owners: [PartitionOwner] = partition.all.map(PartitionOwner.init)
            let reports: [Result<[ClusterNode], RedisError>] = await partition.nodes.concurrentMap { node in
                await ask(store.direct(to: node), transport, runtime, ClusterNode.list(askingOn:))
            }
            for report in reports {
                for index in owners.indices { owners[index].record(report) }
            }
            do throws(RedisError) {
                for owner in owners {
                    // A primary that is being replaced is examined too, so that the report names it.
                    let primary: RedisAddress =
                        if let node = owner.owner { node.address } else { try owner.primary.get() }
                    if promotions.updateValue(owner.promotion, forKey: primary) == nil { others.append(primary) }
                }
            } catch {
                diagnosis.failure = error.message
                diagnosis.add(error: "no node names the primary (\(error.message))", "start them, or check the URL")
                return diagnosis
            }
            address = others.removeFirst()
        }
        guard let address else {
            diagnosis.failure = "no Sentinel names the primary"
            return diagnosis
        }
        await diagnosis.examine(address, of: store, promotions[address], transport, runtime)
        if store.partition != nil {
            await diagnosis.examineCluster(store, others: others, promotions, transport, runtime)
        }
        return diagnosis
    }

    private mutating func examineCluster(
        _ store: RedisConfiguration, others: [RedisAddress], _ promotions: [RedisAddress: PromotionOrder],
        _ transport: any ByteTransport, _ runtime: any Runtime
    ) async {
        shards = []
        for other in others {
            var shard = StoreDiagnosis(server: other.description, requiredReplicas: 0)
            await shard.examine(other, of: store, promotions[other], transport, runtime)
            for var problem in shard.problems where !problems.contains(problem) {
                problem.what = "the shard \(other): \(problem.what)"
                problems.append(problem)
            }
            if shard.promise != promise { promise = .unknown }
            shards?.append(shard)
        }
        await examineSlots(store, transport, runtime)
        var reader: RedisConfiguration = store
        reader.replicas = 0
        let layout: Result<PartitionLayout?, RedisError> = await Self.ask(reader, transport, runtime) {
            client throws(RedisError) in try await client.checkLayout()
        }
        if case .failure(let error) = layout, error.code == .invalidConfiguration {
            add(error: error.message, "correct the URL")
        }
    }

    private mutating func examine(
        _ primary: RedisAddress, of store: RedisConfiguration, _ promotion: PromotionOrder?,
        _ transport: any ByteTransport, _ runtime: any Runtime
    ) async {
        server = primary.description
        let answer = await Self.ask(store.direct(to: primary), transport, runtime) { client throws(RedisError) in
            try await client.readSettings(on: try await client.connectionThroughFailover(), of: store)
        }
        switch answer {
        case .success(let (settings, info)):
            var store = store
            store.address = primary
            judge(settings, info: info, of: store, promotion ?? PromotionOrder())
        case .failure(let error):
            failure = error.message
            add(error: "it does not answer (\(error.message))", "start it, or check its URL")
        }
    }

    static func ask<Value>(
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
