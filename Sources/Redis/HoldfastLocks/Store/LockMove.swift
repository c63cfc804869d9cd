package import HoldfastRedis
import HoldfastRuntime

/// Moves a store's locks to other lock nodes, or to the store itself, while the system runs.
///
/// The old nodes stop granting, their leases run out, and the new ones begin above every token so far. Nobody gets a
/// lock in between. An interrupted move can be repeated.
package struct LockMove: Sendable {
    private let store: RedisClient
    private let target: LockClusterConfiguration
    private let transport: any ByteTransport
    /// The names on the store.
    private let keys: LockKeys
    private var runtime: any Runtime { store.runtime }

    package init(of store: RedisClient, to target: LockClusterConfiguration, transport: any ByteTransport) {
        self.store = store
        self.target = target
        self.transport = transport
        keys = LockKeys(prefix: store.configuration.key(target.prefix))
    }

    /// - Parameter waiting: Told for how long the move waits for the old leases.
    /// - Returns: The number above which the new tokens are; nil if the store had these lock nodes already.
    /// - Throws: ``LockError``, or `RedisError` if a server fails.
    package func run(waiting: (Duration) -> Void = { _ in }) async throws -> Int64? {
        try target.validate()
        let cluster: ClusterDescriptor? =
            target.isStore ? nil : try await LockCluster.initialize(target, transport: transport, runtime: runtime)
        let choice: RedisArgument = RedisArgument(cluster?.id ?? ChoiceWord.store.rawValue)
        let name: RedisArgument = RedisArgument(runtime.randomHex(bytes: 8))
        let beginning = LockScripts.BeginMove.arguments {
            switch $0 {
            case .choice: choice
            case .move: name
            case .shortestWait: RedisArgument(target.usualTTL.milliseconds)
            }
        }
        let begun: [Int64] = try await call(LockScripts.beginMove, beginning).array?.compactMap(\.integer) ?? []
        guard begun.count == 2 else { return nil }
        let wait: Duration = AdmissionRule.neededMemory(forLeasesOf: .milliseconds(begun[0]))
        waiting(wait)
        try await runtime.sleep(for: wait)
        let floor: Int64 = max(begun[1], try await clockFloor())
        if cluster != nil { try await prepareNodes(floor: floor) }
        let longest: Duration = cluster?.aftermath ?? target.usualTTL
        let arguments = LockScripts.FinishMove.arguments {
            switch $0 {
            case .choice: choice
            case .move: name
            case .servers: RedisArgument(target.servers)
            case .longest: RedisArgument(longest.milliseconds)
            }
        }
        guard try await call(LockScripts.finishMove, arguments).integer == 1 else {
            throw LockError.invalid("the store has lost data during the move, or another move has begun: run it again")
        }
        return floor
    }

    private func call(_ script: RedisScript, _ arguments: [RedisArgument]) async throws(RedisError) -> RedisReply {
        try await store.run(script, keys: [keys.choice, keys.node], arguments: arguments)
    }

    /// The store's own mark may lack tokens that it has forgotten, and says nothing of other nodes.
    private func clockFloor() async throws -> Int64 {
        let time: [Int64] = try await store.send(RedisCommand("TIME").idempotent).array?.compactMap(\.integer) ?? []
        guard time.count == 2, (0...1 << 40).contains(time[0]),
            let floor = AdmissionFloor.value(at: WallTime(microseconds: time[0] * 1_000_000 + time[1]))
        else { throw LockError.invalid("the store's clock is not between 2020 and 2162: set it right") }
        return floor
    }

    private func prepareNodes(floor: Int64) async throws {
        let claims: [RedisCommand] = try await openClaims()
        let record: RedisArgument = LockKeys(prefix: target.prefix).node
        let clients: NodeClients = NodeClients(target.nodes, transport: transport, runtime: runtime)
        let results: [Result<Bool, RedisError>] = await clients.onAll { _, client throws(RedisError) in
            for claim in claims { try await client.send(claim) }
            let arguments: [RedisArgument] = [RedisArgument(floor), RedisArgument(try await client.ready().runID)]
            return try await client.run(LockScripts.level, keys: [record], arguments: arguments).array?.first?.integer
                == 1
        }
        await clients.close()
        for (node, result) in zip(target.nodes, results) where try !result.get() {
            throw LockError.invalid(
                "\(node.address) does not vote: 'holdfast cluster doctor' says why. Then move again")
        }
    }

    /// A write whose outcome is unknown must keep other writers out on the new nodes too.
    /// - Returns: The commands that copy the store's claims.
    private func openClaims() async throws(RedisError) -> [RedisCommand] {
        var copies: [RedisCommand] = []
        guard store.configuration.partition == nil else { return copies }
        try await store.scan(prefix: keys.claimPrefix) { found throws(RedisError) in
            for key in found.map({ RedisArgument($0) }) {
                let fields: [RedisArgument] =
                    try await store.send(RedisCommand("HGETALL", key).idempotent).array?
                    .compactMap(\.bytes).map { RedisArgument($0) } ?? []
                if !fields.isEmpty { copies.append(RedisCommand("HSET", arguments: [key] + fields).idempotent) }
            }
        }
        return copies
    }
}
