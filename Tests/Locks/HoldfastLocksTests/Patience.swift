import HoldfastCluster
import HoldfastRedis
import HoldfastRuntime
import TestWorld
import Testing

@testable import HoldfastLocks

extension Duration {
    /// A TTL or a timeout that no load outlasts. It is below the usual maximum TTL.
    static let ample = Duration.seconds(50)
}

extension RedisConfiguration {
    /// A server that may be slow. The silence that it is allowed also covers the jumps of a test's clock.
    init(patient url: String) throws {
        try self.init(url: url)
        connectTimeout = .ample
        commandTimeout = .seconds(3600)
        maximumBackoff = .milliseconds(200)
    }
}

extension LockClusterConfiguration {
    /// No round, connection or ticket ends because the machine is slow.
    init(patient urls: [String]) throws {
        self.init(nodes: [])
        nodes = try urls.map { try RedisConfiguration(patient: $0) }
        for node in nodes.indices { nodes[node].replicas = 0 }
        nodeTimeout = .ample
        ticketLifetime = .seconds(40)
    }

    /// The same, but calls wait only briefly for a connection to these nodes, which the test takes away.
    func givingUp(on absent: Int...) -> Self {
        var configuration = self
        for node in absent { configuration.nodes[node].connectTimeout = .milliseconds(300) }
        return configuration
    }
}

extension LockCluster {
    /// Takes a lock and frees it. An attempt that takes longer than a short maximum TTL is repeated.
    func nextToken(_ name: LockName) async throws -> FencingToken {
        let lease = try await acquire(name, ttl: min(descriptor?.maximumTTL ?? .ample, .ample), wait: .forever)
        await release(lease)
        return lease.token
    }

    /// Expects that connecting fails, and waits until the error gives these reasons. A client that gives up before it
    /// has looked at the nodes knows none, so each is more patient than the one before.
    static func expectRefusal(of configuration: LockClusterConfiguration, saying reasons: String...) async throws {
        var patience = Duration.milliseconds(200)
        try await eventually {
            defer { patience *= 2 }
            let error = try await #require(throws: LockError.self) {
                try await connect(configuration, patience: patience).close()
            }
            return reasons.allSatisfy { "\(error)".contains($0) }
        }
    }

    /// Lets the time of a writer's next renewal come, and waits until a majority has extended each of its keys.
    func renew(_ lease: Lease, by clock: ManualClock) async throws {
        let (owners, shortened) = (lease.names.map { keys.owner($0) }, (lease.ttl * 2 / 3).milliseconds)
        for key in owners { _ = try await onEachNode(RedisCommand("PEXPIRE", key, RedisArgument(shortened))) }
        try await clock.renew(lease)
        for key in owners {
            try await eventually {
                try await onEachNode(RedisCommand("PTTL", key)).count { $0.integer ?? 0 > shortened } >= quorum.majority
            }
        }
    }
}

extension ManualClock {
    /// Jumps to the time of the next renewal, and runs on.
    func skipToRenewal(of lease: Lease) {
        advance(by: lease.ttl / 3)
        resume()
    }

    /// Lets the time of the next renewal come, and waits until it is done.
    func renew(_ lease: Lease) async throws {
        let before = lease.renewals
        skipToRenewal(of: lease)
        try await eventually { lease.renewals > before }
    }

    /// Runs `body`, and advances by `step` whenever all of `nodes` have answered. So a timeout of many steps ends only
    /// for the other nodes, however slow these are.
    func pace(by step: Duration, with nodes: [LockNode], _ body: () async throws -> Void) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                try await eventually {
                    for node in nodes { try await node.client.send(RedisCommand("PING")) }
                    self.advance(by: step)
                    return false
                }
            }
            defer { group.cancelAll() }
            try await body()
        }
    }
}

extension ClusterMember {
    /// Waits until a client has begun the wait of a node, and lets that wait end.
    func endWait() async throws {
        let client = RedisClient(try RedisConfiguration(patient: url))
        try await eventually {
            let seen = try? await NodeSighting(of: client, LockKeys(prefix: "holdfast:"))
            return seen.map { $0.record.claim?.runID == $0.runID && $0.record.claim?.isRecorded == true } ?? false
        }
        await client.close()
        try await age(by: .seconds(100_000))
    }

    /// Makes a node that waits for old leases look as if it had waited for `span` more.
    func age(by span: Duration) async throws {
        let (client, record) = (RedisClient(try RedisConfiguration(patient: url)), LockKeys(prefix: "holdfast:").node)
        let runID = try await client.ready().runID
        try await client.send(RedisCommand("HSET", record, "blank_run", RedisArgument(runID)))
        try await client.send(RedisCommand("HINCRBY", record, "blank_since", RedisArgument(-span.components.seconds)))
        await client.close()
    }
}
