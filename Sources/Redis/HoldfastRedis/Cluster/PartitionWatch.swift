import HoldfastRuntime

/// Keeps asking one node of a cluster which nodes have the partitions. A cluster announces nothing to its clients.
struct PartitionWatch: PrimarySource {
    /// A replica waits for at least half a second after its primary was declared failed.
    private static let interval: Duration = .milliseconds(400)
    private static let shortestInterval: Duration = .milliseconds(50)
    /// A node that is cut off from the others may never hear the news, so after so many doubts another one is asked.
    private static let doubtsForOneNode: Int = 10

    private let partitions: [RedisPartition]
    private let configuration: RedisConfiguration
    private let transport: any ByteTransport
    private let runtime: any Runtime

    /// Nil if the configuration has no partition.
    init?(_ configuration: RedisConfiguration, transport: any ByteTransport, runtime: any Runtime) {
        guard let partition = configuration.partition else { return nil }
        partitions = partition.all
        self.configuration = configuration
        self.transport = transport
        self.runtime = runtime
    }

    var unknown: [Result<RedisAddress, RedisError>] { partitions.map { PartitionOwner($0).primary } }

    func run(reportingTo watch: PrimaryWatch) async {
        let splitWatch: SplitWatch = SplitWatch(configuration, transport: transport, runtime: runtime)
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await splitWatch.run(reportingTo: watch.splits) }
            await followOwners(reportingTo: watch)
        }
    }

    private func followOwners(reportingTo watch: PrimaryWatch) async {
        var owners: [PartitionOwner] = partitions.map(PartitionOwner.init)
        repeat {
            var node: RedisConfiguration = configuration.direct(to: owners[0].nextNode())
            // A node that hangs must not delay the others' word for long.
            node.connectTimeout = min(node.connectTimeout / 3, .seconds(2))
            (node.commandTimeout, node.failoverTimeout) = (min(node.commandTimeout, .seconds(2)), .zero)
            let firstEvent: WakeUp = WakeUp()
            let client: RedisClient = RedisClient(
                node, transport: transport, runtime: runtime, observe: { _ in firstEvent.signal() })
            await firstEvent.wait()
            await follow(client, &owners, watch)
            // A cancelled task must still close its connection properly.
            try? await runtime.shielded { await client.close(grace: .zero) }
        } while (try? await runtime.sleep(for: Self.shortestInterval)) != nil
    }

    /// Returns when another node should be asked.
    private func follow(_ client: RedisClient, _ owners: inout [PartitionOwner], _ watch: PrimaryWatch) async {
        var doubts: Int = 0
        while doubts < Self.doubtsForOneNode {
            let report: Result<[ClusterNode], RedisError>
            do {
                // Fails at once without a connection, where a command would wait for the next one.
                _ = try client.serverInfo()
                report = .success(try await ClusterNode.list(askingOn: client))
            } catch {
                guard !Task.isCancelled else { return }
                report = .failure(error)
                doubts = Self.doubtsForOneNode
            }
            record(report, in: &owners, watch.splits)
            watch.report {
                PrimaryWatch.Verdict(
                    primaries: owners.map(\.primary), promotions: owners.map(\.promotion),
                    isNamed: owners.contains(where: \.isKnown))
            }
            guard doubts < Self.doubtsForOneNode, (try? await runtime.sleep(for: Self.shortestInterval)) != nil else {
                return
            }
            var isInDoubt: Bool = owners.contains { $0.isFailing || !$0.isKnown }
            if !isInDoubt { isInDoubt = await watch.doubts.wait(atMost: Self.interval, client.strand) }
            if isInDoubt { doubts += 1 }
        }
    }

    private func record(
        _ report: Result<[ClusterNode], RedisError>, in owners: inout [PartitionOwner], _ splits: SplitGuard
    ) {
        for index in owners.indices { owners[index].record(report) }
        guard case .success(let nodes) = report else { return }
        var topology: SplitSurvey.Topology = SplitSurvey.Topology(nodes: nodes)
        for (partition, owner) in zip(partitions, owners) { topology.owners[partition.slot] = owner.owner }
        splits.update(topology)
    }
}
