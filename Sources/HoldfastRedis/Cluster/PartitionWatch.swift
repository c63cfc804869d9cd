import HoldfastRuntime

/// Keeps asking one node of a cluster which node has the partition. A cluster announces nothing to its clients.
struct PartitionWatch: PrimarySource {
    private static let interval: Duration = .seconds(1)
    private static let shortestInterval: Duration = .milliseconds(50)
    /// A node that is cut off from the others may never hear the news, so after so many doubts another one is asked.
    private static let doubtsForOneNode: Int = 10

    private let partition: RedisPartition
    private let configuration: RedisConfiguration
    private let transport: any ByteTransport
    private let runtime: any Runtime

    /// Nil if the configuration has no partition.
    init?(_ configuration: RedisConfiguration, transport: any ByteTransport, runtime: any Runtime) {
        guard let partition = configuration.partition else { return nil }
        self.partition = partition
        self.configuration = configuration
        self.transport = transport
        self.runtime = runtime
    }

    var unknown: Result<RedisAddress, RedisError> { PartitionOwner(partition).primary }

    func run(reportingTo watch: PrimaryWatch) async {
        var owner: PartitionOwner = PartitionOwner(partition)
        repeat {
            var node: RedisConfiguration = configuration.direct(to: owner.nextNode())
            // A node that hangs must not delay the others' word for long.
            node.connectTimeout = min(node.connectTimeout / 3, .seconds(2))
            (node.commandTimeout, node.failoverTimeout) = (min(node.commandTimeout, .seconds(2)), .zero)
            let firstEvent: WakeUp = WakeUp()
            let client: RedisClient = RedisClient(
                node, transport: transport, runtime: runtime, observe: { _ in firstEvent.signal() })
            await firstEvent.wait()
            await follow(client, &owner, watch)
            // A cancelled task must still close its connection properly.
            try? await runtime.shielded { await client.close(grace: .zero) }
        } while (try? await runtime.sleep(for: Self.shortestInterval)) != nil
    }

    /// Returns when another node should be asked.
    private func follow(_ client: RedisClient, _ owner: inout PartitionOwner, _ watch: PrimaryWatch) async {
        var doubts: Int = 0
        while doubts < Self.doubtsForOneNode {
            do {
                // Fails at once without a connection, where a command would wait for the next one.
                _ = try client.serverInfo()
                owner.record(.success(try await ClusterNode.list(askingOn: client)))
            } catch {
                guard !Task.isCancelled else { return }
                owner.record(.failure(error))
                doubts = Self.doubtsForOneNode
            }
            watch.report { (owner.primary, owner.isKnown) }
            guard doubts < Self.doubtsForOneNode, (try? await runtime.sleep(for: Self.shortestInterval)) != nil else {
                return
            }
            var isInDoubt: Bool = owner.isFailing || !owner.isKnown
            if !isInDoubt { isInDoubt = await watch.doubts.wait(atMost: Self.interval, client.strand) }
            if isInDoubt { doubts += 1 }
        }
    }
}
