public import HoldfastRedis
public import HoldfastRuntime

extension LockCluster {
    /// Lists the locks that the nodes hold now, and who waits. Changes nothing, and needs no majority: nodes that do
    /// not answer are reported. It reads the nodes' keys in small steps, so it takes long if there are millions.
    ///
    /// - Parameter limit: The largest number of names to list, at least 1. If there are more, the first names in order
    ///   of those that were found are listed.
    /// - Throws: ``LockError/invalid(_:)`` for an unusable configuration or limit, ``LockError/cancelled(name:)``.
    public static func held(
        _ configuration: LockClusterConfiguration, limit: Int = 10_000,
        transport: any ByteTransport = NIOTransport(), runtime: any Runtime = LiveRuntime()
    ) async throws(LockError) -> HeldLocks {
        try configuration.validate()
        guard limit > 0 else { throw .invalid("a list of at most \(limit) locks: ask for 1 or more") }
        let clients = NodeClients(configuration.nodes, transport: transport, runtime: runtime)
        let reader = HeldLockReader(clients: clients, keys: LockKeys(prefix: configuration.prefix))
        let held = await reader.read(limit: limit)
        await clients.close()
        if Task.isCancelled { throw .cancelled(name: "the list of locks") }
        return held
    }

    /// Lists who holds one lock now, and who waits for it. Changes nothing. Waits for every node that is connected, at
    /// most for its command timeout.
    public func holders(of name: LockName) async -> HeldLocks { await holders(of: name, withWaiters: true) }

    package func holders(of name: LockName, withWaiters: Bool) async -> HeldLocks {
        let reader = HeldLockReader(clients: NodeClients(all: nodes.map(\.client)), keys: keys)
        return await reader.look(at: [name], withWaiters: withWaiters)
    }

    /// The label of a client that holds one of these locks now; see ``HeldLock/label``. Asks one node after the other
    /// until one knows a holder.
    package func holder(of names: [LockName]) async -> String? {
        for node in nodes {
            let reply = try? await node.client.run(
                LockScripts.inspect, keys: names.flatMap { [keys.owner($0), keys.counter($0)] }, idempotent: true)
            for entry in reply?.array ?? [] {
                guard let fields = entry.array, fields.count > 1, let owner = fields[1].text else { continue }
                if let space = owner.firstIndex(of: " ") { return String(owner[owner.index(after: space)...]) }
            }
        }
        return nil
    }
}
