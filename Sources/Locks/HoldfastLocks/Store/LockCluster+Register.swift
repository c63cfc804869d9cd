public import HoldfastRedis
import HoldfastRuntime
import Synchronization

extension LockCluster {
    /// How often a client checks that the store still works with its lock nodes. It is well below the wait of an
    /// emptied store, so the choice is back before a process without lock nodes can make another.
    static let choiceInterval: Duration = .seconds(3)

    /// Records in the store that it works with these lock nodes, so that processes with other ones, or with none, are
    /// refused. Workers and typed values do this themselves. Otherwise call it once, before the first lock
    /// that guards the store's data.
    ///
    /// The cluster keeps checking until it is closed. It stops granting locks when they were moved elsewhere. A store
    /// that does not answer is checked as soon as it does.
    /// - Throws: ``LockError/invalid(_:)`` if the store works with other lock nodes.
    public func register(with store: RedisClient) async throws(LockError) {
        guard let admitter = nodeAdmitter, let cluster = descriptor else { return }
        let watch: ChoiceWatch = ChoiceWatch(store: store, cluster: cluster, configuration: configuration)
        let first: LockChoice?? = await runtime.race(until: runtime.now.advanced(by: .seconds(2))) {
            try? await watch.rival(mayChoose: true)
        }.value
        if let rival = first ?? nil { throw .invalid(rival.refusal) }
        let task: OwnedTask = runtime.own { [runtime] in
            while (try? await runtime.sleep(for: Self.choiceInterval)) != nil {
                // A client that was replaced must not come back because the store has lost its choice.
                do { admitter.refuse(try await watch.rival(mayChoose: !admitter.isRefused)?.refusal) } catch {}
            }
        }
        await choiceWatch.withLock { exchange(&$0, with: task) }?.end()
    }

    /// Like ``register(with:)``, unless this cluster has a store already.
    package func registerOnce(with store: RedisClient) async throws(LockError) {
        if choiceWatch.withLock({ $0 == nil }) { try await register(with: store) }
    }
}

private struct ChoiceWatch: Sendable {
    let store: RedisClient
    let cluster: ClusterDescriptor
    let configuration: LockClusterConfiguration

    /// - Returns: The store's choice if it is not this cluster.
    func rival(mayChoose: Bool) async throws(RedisError) -> LockChoice? {
        let known: LockChoice? = try await LockChoice.read(from: store, prefix: configuration.prefix)
        if case .nodes(cluster.id, _) = known { return nil }
        guard mayChoose else { return known ?? .moving }
        let keys: LockKeys = LockKeys(prefix: store.configuration.key(configuration.prefix))
        let arguments = LockScripts.ChooseNodes.arguments {
            switch $0 {
            case .cluster: RedisArgument(cluster.id)
            case .servers: RedisArgument(configuration.servers)
            case .longest: RedisArgument(cluster.aftermath.milliseconds)
            }
        }
        let reply: [RedisReply] =
            try await store.run(
                LockScripts.chooseNodes, keys: [keys.choice, keys.node], arguments: arguments, idempotent: true
            )
            .array ?? []
        guard reply.count == 2, let name = reply[0].text else { return nil }
        return LockChoice(name, servers: reply[1].text)
    }
}

extension ClusterDescriptor {
    /// How long the cluster's leases can last after the store has chosen other lock nodes.
    var aftermath: Duration { maximumTTL + LockCluster.choiceInterval }
}

extension LockClusterConfiguration {
    /// The nodes' addresses, for messages.
    var servers: String { nodes.map { "\($0.address)" }.joined(separator: ", ") }
}
