import HoldfastCluster
import HoldfastRedis
import TestWorld
import Testing

@testable import HoldfastLocks

/// What keeps nodes from voting that forget what they promised, or stand at another's place: on real servers, so that
/// each test fails when its guard is taken out of the library.
@Suite(.serialized, .timeLimit(.minutes(1))) struct NodeAdmitterTests {
    private static let evicting = [
        ServerSetting("maxmemory", "100mb"), ServerSetting("maxmemory-policy", "allkeys-lru"),
    ]

    private func withCluster(
        nodes: Int = 3, maximumTTL: Duration = .seconds(60),
        _ body: (LocalCluster, LockClusterConfiguration) async throws -> Void
    ) async throws {
        try await withTemporaryCluster(nodes: nodes, stores: 0, nodeFsync: .always) { cluster in
            let configuration = try LockClusterConfiguration(patient: cluster.nodeURLs)
            _ = try await LockCluster.initialize(configuration, maximumTTL: maximumTTL)
            try await body(cluster, configuration)
        }
    }

    private func text(_ member: ClusterMember, _ command: RedisCommand) async throws -> String {
        let client = RedisClient(try RedisConfiguration(patient: member.url))
        let reply = try await client.send(command.idempotent)
        await client.close()
        return reply.text ?? ""
    }

    /// Whether the server's record lets the incarnation vote that runs now.
    private func votes(_ member: ClusterMember) async throws -> Bool {
        let runID = ServerInfo(info: try await text(member, RedisCommand("INFO", "server")))?.runID
        return try await text(member, RedisCommand("HGET", "holdfast:node", "vote")).hasSuffix(try #require(runID))
    }

    /// Waits until a client has judged the first node, and expects that it does not vote.
    private func expectRefusal(_ reason: String, _ locks: LockCluster) async throws {
        try await eventually { locks.standings[0].isVoting || locks.standings[0].reason.contains(reason) }
        #expect(!locks.standings[0].isVoting)
    }

    /// With whole data and the best of discs it would be admitted at once.
    @Test func noClientAdmitsANodeThatEvicts() async throws {
        try await withCluster(maximumTTL: .seconds(1)) { cluster, configuration in
            let locks = try await LockCluster.connect(configuration, patience: .ample)
            try await eventually { locks.votingNodes >= 3 }
            let member = cluster.nodes[0]
            try await member.restart(with: Self.evicting)
            try await expectRefusal("it evicts keys", locks)
            #expect(try await !votes(member))
            // What kept it out was nothing else.
            try await member.restart()
            try await eventually { locks.votingNodes >= 3 }
            #expect(try await votes(member))
            await locks.close()
        }
    }

    /// As managed servers do: CONFIG is forbidden, and what INFO tells is an operator's choice.
    private func restrict(_ members: [ClusterMember], _ rights: RedisArgument...) async throws {
        for member in members {
            let client = RedisClient(try RedisConfiguration(patient: member.url))
            let user: [RedisArgument] = ["SETUSER", "guest", "reset", "on", ">s", "~*", "&*", "+@all", "-config"]
            try await client.send(RedisCommand("ACL", arguments: user + rights))
            await client.close()
        }
    }

    private func asGuest(_ configuration: LockClusterConfiguration) -> LockClusterConfiguration {
        var configuration = configuration
        for node in configuration.nodes.indices {
            (configuration.nodes[node].username, configuration.nodes[node].password) = ("guest", "s")
        }
        return configuration
    }

    /// `docs/operate/lock-nodes.md` states these rights.
    @Test func theDocumentedRightsAreEnough() async throws {
        let rights: [RedisArgument] = [
            "~holdfast:*", "resetchannels", "&holdfast:*", "+@all", "-@dangerous", "+info", "+config|get",
        ]
        try await withTemporaryCluster(nodes: 3, stores: 0, nodeFsync: .always) { cluster in
            for member in cluster.nodes {
                let client = RedisClient(try RedisConfiguration(patient: member.url))
                let user: [RedisArgument] = ["SETUSER", "guest", "reset", "on", ">s"]
                try await client.send(RedisCommand("ACL", arguments: user + rights))
                await client.close()
            }
            let guest = asGuest(try LockClusterConfiguration(patient: cluster.nodeURLs))
            _ = try await LockCluster.initialize(guest)
            let locks = try await LockCluster.connect(guest, patience: .ample)
            let held = try await locks.acquire(LockName("a"), ttl: .ample)
            async let next = locks.acquire(LockName("a"), ttl: .ample, wait: .upTo(.ample))
            await locks.release(held)
            await locks.release(try await next)
            await locks.release(try await locks.acquireShared(LockName("a"), ttl: .ample))
            await locks.close()
            _ = try await LockCluster.held(guest)
            _ = try await LockCluster.forgetIdle(guest, olderThan: .zero)
            // Redis keeps a log of every command that a user was refused.
            for member in cluster.nodes {
                let client = RedisClient(try RedisConfiguration(patient: member.url))
                #expect(try await client.send(RedisCommand("ACL", "LOG")).array == [])
                await client.close()
            }
        }
    }

    @Test func aUserWithoutInfoIsToldSo() async throws {
        try await withCluster { cluster, configuration in
            try await restrict(cluster.nodes, "-info")
            try await LockCluster.expectRefusal(of: asGuest(configuration), saying: "in an ACL with +info")
        }
    }

    /// Redis Enterprise forbids INFO in scripts. The node says what is wrong, instead of waiting without a word.
    @Test func aScriptThatANodeRefusesIsNamed() async throws {
        try await withCluster(maximumTTL: .seconds(1)) { cluster, configuration in
            try await restrict(cluster.nodes, "-del")
            try await cluster.nodes[0].restart(with: [ServerSetting("appendfsync", "no")])
            try await restrict([cluster.nodes[0]], "-del")
            let locks = try await LockCluster.connect(asGuest(configuration), patience: .ample)
            try await expectRefusal("refuses the script 'admit'", locks)
            await locks.close()
        }
    }

    @Test func aNodeThatKeepsItsSettingsSecretMustNotEvictEither() async throws {
        try await withCluster { cluster, configuration in
            try await cluster.nodes[0].restart(with: Self.evicting)
            try await restrict(cluster.nodes)
            let locks = try await LockCluster.connect(asGuest(configuration), patience: .ample)
            try await expectRefusal("it evicts keys", locks)
            await locks.close()
        }
    }

    @Test func whereNothingTellsOfEvictionTheOperatorMust() async throws {
        try await withCluster { cluster, configuration in
            // INFO server is the least that a client needs.
            try await restrict(cluster.nodes, "-info", "+info|server")
            var guest = asGuest(configuration)
            try await LockCluster.expectRefusal(of: guest, saying: "add ?eviction=never to its URL")
            for node in guest.nodes.indices { guest.nodes[node].neverEvicts = true }
            let locks = try await LockCluster.connect(guest, patience: .ample)
            await locks.release(try await locks.acquire(LockName("r"), ttl: .ample))
            await locks.close()
        }
    }

    /// It is admitted, and gets a policy that evicts while it runs.
    @Test func aNodeThatHasEvictedVotesAgainOnlyAsOneThatForgot() async throws {
        try await withCluster { cluster, configuration in
            let member = cluster.nodes[0]
            let client = RedisClient(try RedisConfiguration(patient: member.url))
            func set(_ name: RedisArgument, _ value: RedisArgument) async throws {
                try await client.send(RedisCommand("CONFIG", "SET", name, value))
            }
            try await set("maxmemory-policy", "volatile-ttl")
            try await set("maxmemory", "2mb")
            // The counters and the record stay: only what has a TTL is evicted.
            var number = 0
            func evicted() async throws -> String? {
                ServerInfo.fields(of: try await client.send(RedisCommand("INFO", "stats")).text ?? "")["evicted_keys"]
            }
            while try await evicted() == "0" {
                number += 1
                let filler = RedisArgument(String(repeating: "x", count: 10_000))
                try await client.send(RedisCommand("SET", RedisArgument("filler \(number)"), filler, "EX", "100"))
            }
            let locks = try await LockCluster.connect(configuration, patience: .ample)
            try await eventually { try await !votes(member) }
            #expect(!locks.standings[0].isVoting)
            try await set("maxmemory-policy", "noeviction")
            try await set("maxmemory", "0")
            try await expectRefusal("may have forgotten leases", locks)
            try await member.endWait()
            try await eventually { locks.votingNodes >= 3 }
            await client.close()
            await locks.close()
        }
    }

    @Test func noOperatorAdmitsANodeThatEvicts() async throws {
        try await withCluster(maximumTTL: .seconds(1)) { cluster, configuration in
            let member = cluster.nodes[0]
            try await member.restart(with: Self.evicting)
            let error = await #expect(throws: AdmissionError.self) {
                try await LockCluster.admit(0, of: configuration, floor: .fromClock, patience: .ample)
            }
            #expect("\(String(describing: error))".contains("allkeys-lru"))
            #expect(try await !votes(member))
            try await member.restart()
            _ = try await LockCluster.admit(0, of: configuration, floor: .fromClock, patience: .ample)
            #expect(try await votes(member))
        }
    }

    /// The others are a majority, and vote; when one of them is away, they are none.
    @Test func nodesAtEachOthersPlaceDoNotVote() async throws {
        try await withCluster(nodes: 5) { cluster, configuration in
            var swapped = configuration
            swapped.nodes.swapAt(0, 1)
            let locks = try await LockCluster.connect(swapped, patience: .ample)
            try await eventually {
                locks.votingNodes >= 3 && locks.standings[...1].allSatisfy { $0.reason.contains("but listed as node") }
            }
            #expect(locks.votingNodes == 3)
            await locks.release(try await locks.acquire(LockName("r"), ttl: .ample))
            await cluster.nodes[4].kill()
            await #expect(throws: LockError.self) { try await locks.acquire(LockName("r"), ttl: .ample) }
            await locks.close()
        }
    }

    /// Of three, who has two nodes at each other's place has one node left that is what he believes it to be.
    @Test func whoHasNodesInAnotherOrderGetsNoLock() async throws {
        try await withCluster { _, configuration in
            var swapped = configuration
            swapped.nodes.swapAt(0, 1)
            try await LockCluster.expectRefusal(of: swapped, saying: "listed as node")
            let locks = try await LockCluster.connect(configuration, patience: .ample)
            _ = try await locks.acquire(LockName("r"), ttl: .ample, wait: .upTo(.ample))
            await locks.close()
        }
    }
}
