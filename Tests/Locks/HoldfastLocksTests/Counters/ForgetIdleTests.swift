import Foundation
import HoldfastCluster
import HoldfastRedis
import Synchronization
import TestWorld
import Testing

@testable import HoldfastLocks

/// Counters of idle names are dropped, and no token ever comes again.
@Suite(.serialized, .timeLimit(.minutes(2))) struct ForgetIdleTests {
    /// Acquires and releases, and waits until no node keeps the lock.
    @discardableResult
    private func cycle(_ locks: LockCluster, _ name: LockName) async throws -> Lease {
        let lease = try await locks.acquire(name, ttl: .ample, wait: .forever)
        await locks.release(lease)
        for node in locks.nodes {
            while try await node.client.send(RedisCommand("GET", locks.keys.owner(name))).text == lease.owner {}
        }
        return lease
    }

    private func forget(
        _ locks: LockCluster, _ name: LockName, on node: Int, _ script: RedisScript = LockScripts.forget
    ) async throws -> [Int64] {
        let client = locks.nodes[node].client
        let reply = try await client.run(
            script, keys: [locks.keys.owner(name), locks.keys.counter(name), locks.keys.node],
            arguments: [0, RedisArgument(try client.serverInfo().runID)])
        return (reply.array ?? []).compactMap(\.integer)
    }

    @Test func aNodeWhoseMemoryIsFullForgets() async throws {
        try await withLockCluster(nodes: 3, configure: { $0.asks = .all }) { _, locks in
            let before = try await cycle(locks, LockName("a"))
            _ = try await locks.onEachNode(RedisCommand("CONFIG", "SET", "maxmemory", 1))
            let watching = try await LockCluster.forgetIdle(locks.configuration, olderThan: .seconds(60))
            let sweep = try await LockCluster.forgetIdle(locks.configuration, olderThan: .zero)
            #expect((watching.nodes + sweep.nodes).allSatisfy { $0.failure == nil })
            #expect(sweep.nodes.map(\.forgotten) == [1, 1, 1])
            _ = try await locks.onEachNode(RedisCommand("CONFIG", "SET", "maxmemory", 0))
            #expect(try await cycle(locks, LockName("a")).token > before.token)
        }
    }

    @Test(.timeLimit(.minutes(1))) func tokensGrowWhileAllThatIsFreeIsForgottenAgainAndAgain() async throws {
        try await withLockCluster(nodes: 3, configure: { $0.asks = .all }) { _, locks in
            let names = try ["a", "b", "c"].map { try LockName($0) }
            let log = Log<Lease>()
            let working = Tally()
            let forgotten = Tally()
            working.add(6)
            try await withThrowingTaskGroup(of: Void.self) { group in
                for worker in 0..<6 {
                    group.addTask {
                        defer { working.add(-1) }
                        var turns = 0
                        // Not with `withLock`, which would pass the lock on, so that it is hardly ever free.
                        while turns < 30 || forgotten.value == 0 {
                            let lease = try await locks.acquire(names[worker % 3], ttl: .ample, wait: .forever)
                            log.add(lease)
                            await locks.release(lease)
                            turns += 1
                        }
                    }
                }
                group.addTask {
                    while working.value > 0 {
                        let sweep = try await LockCluster.forgetIdle(locks.configuration, olderThan: .zero)
                        #expect(sweep.nodes.allSatisfy { $0.failure == nil })
                        forgotten.add(sweep.nodes.map(\.forgotten).reduce(0, +))
                    }
                }
                try await group.waitForAll()
            }
            for (name, leases) in Dictionary(grouping: log.all, by: \.name) {
                let tokens = leases.map(\.token)
                #expect(tokens.count >= 60)
                #expect(zip(tokens, tokens.dropFirst()).allSatisfy { $0 < $1 }, "\(name): \(tokens)")
            }
        }
    }

    @Test func withoutTheFloorATokenComesAgain() async throws {
        try await withLockCluster(nodes: 3, configure: { $0.asks = .all }) { _, locks in
            let name = try LockName("a")
            let first = try await cycle(locks, name).token
            for node in 0..<3 { #expect(try await forget(locks, name, on: node) == [1, first.rawValue]) }
            let second = try await cycle(locks, name).token
            #expect(second > first)

            let raise = LockScripts.raiseFloor.source
            try #require(LockScripts.forget.source.contains(raise), "the script has changed: mend the mutation")
            let mutant = RedisScript(name: "mutant", LockScripts.forget.source.replacing(raise, with: ""))
            for node in 0..<3 { #expect(try await forget(locks, name, on: node, mutant)[0] == 1) }
            let third = try await cycle(locks, name).token
            #expect(third == second, "the violation that the floor prevents")
        }
    }

    @Test func aHeldLocksCounterStaysAndANodeThatMayNotVoteIsLeftAlone() async throws {
        try await withLockCluster(nodes: 3, configure: { $0.asks = .all }) { cluster, locks in
            let name = try LockName("held")
            let lease = try await locks.acquire(name, ttl: .ample)
            for node in locks.nodes {
                while try await node.client.send(RedisCommand("GET", locks.keys.owner(name))).text != lease.owner {}
            }
            let sweep = try await LockCluster.forgetIdle(locks.configuration, olderThan: .zero)
            #expect(sweep.nodes.map(\.held) == [1, 1, 1] && sweep.nodes.map(\.forgotten) == [0, 0, 0])
            #expect(try await locks.nodes[0].client.send(RedisCommand("EXISTS", locks.keys.counter(name))).integer == 1)
            await locks.release(lease)

            let node = locks.nodes[0].client
            let vote = try #require(try await node.send(RedisCommand("HGET", locks.keys.node, "vote")).text)
            let another = RedisArgument(vote.prefix(47) + "another")
            try await node.send(RedisCommand("HSET", locks.keys.node, "vote", another))
            #expect(try await forget(locks, name, on: 0) == [-1, 0])
            await cluster.nodes[1].kill()
            let partial = try await LockCluster.forgetIdle(locks.configuration.givingUp(on: 1), olderThan: .zero)
            #expect(partial.nodes.map { $0.failure == nil } == [false, false, true])
            #expect(partial.nodes[0].failure?.message == "it is not admitted to vote")
            #expect(!partial.sweptMajority && partial.nodes[2].forgotten == 1)
        }
    }

    @Test func theFloorsAreLevelledSoThatANewNameTakesOneRound() async throws {
        try await withLockCluster(nodes: 3, configure: { $0.asks = .all }) { _, locks in
            // Each node has counted to another number, and forgets it by itself.
            for (node, count) in [40, 50, 60].enumerated() {
                let client = locks.nodes[node].client
                try await client.send(RedisCommand("SET", locks.keys.counter(LockName("old")), RedisArgument(count)))
                #expect(try await forget(locks, LockName("old"), on: node)[0] == 1)
            }
            let uneven = try await cycle(locks, LockName("new"))
            #expect(uneven.rounds == 2, "why floors are levelled")
            let sweep = try await LockCluster.forgetIdle(locks.configuration, olderThan: .zero)
            #expect(Set(sweep.nodes.map(\.floor)).count == 1)
            let even = try await cycle(locks, LockName("newer"))
            #expect(even.rounds == 1 && even.token > uneven.token)
        }
    }

    @Test func smallCountersAreWatchedBeforeTheyAreJudged() async throws {
        try await withLockCluster(nodes: 3, configure: { $0.asks = .all }) { _, locks in
            let names = try ["a", "b", "c"].map { try LockName($0) }
            var first = FencingToken(rawValue: 0)
            for name in names { first = try await cycle(locks, name).token }
            // Beyond what servers share.
            for node in locks.nodes {
                try await node.client.send(RedisCommand("SET", locks.keys.counter(LockName("large")), "123456"))
            }
            func sweep(_ span: Duration, dryRun: Bool = false) async throws -> CounterSweep.Node {
                let sweep = try await LockCluster.forgetIdle(locks.configuration, olderThan: span, dryRun: dryRun)
                #expect(sweep.nodes.allSatisfy { $0.failure == nil && $0.seen == 4 })
                return sweep.nodes[0]
            }
            let long = Duration.seconds(100_000)
            // Redis 8 and Valkey 9 share no numbers, so they know at once when each counter was used.
            let shares = try await sweep(long, dryRun: true).unwatched > 0
            for dryRun in [true, true, false] {
                let fresh = try await sweep(long, dryRun: dryRun)
                #expect(fresh.unwatched == (shares ? 3 : 0) && fresh.used == (shares ? 1 : 4))
                #expect(fresh.idle == 0 && fresh.forgotten == 0)
            }
            let second = try await sweep(long)
            #expect(second.unwatched == 0 && second.used == 4)
            let again = try await cycle(locks, names[1])
            #expect(again.token.rawValue == first.rawValue * 2, "watching does not change the number")
            let third = try await sweep(long)
            #expect(third.unwatched == (shares ? 1 : 0) && third.used == (shares ? 3 : 4))
            while try await sweep(.seconds(1), dryRun: true).idle < 4 {}
            let last = try await sweep(.seconds(1))
            #expect(last.forgotten == 4 && last.floor == 123456)
            let next = try await cycle(locks, names[0])
            #expect(next.token > FencingToken(rawValue: 123456))
        }
    }

    @Test func manyCountersGoInSteps() async throws {
        try await withLockCluster(nodes: 1) { _, locks in
            let client = locks.nodes[0].client
            let pairs = (1...3000).flatMap { number -> [RedisArgument] in
                ["holdfast:fence:n\(number)", RedisArgument(number)]
            }
            try await client.send(RedisCommand("MSET", arguments: pairs))
            try await client.send(RedisCommand("MSET", "holdfast:fence:", "no name", "holdfast:fenced", "7"))
            try await client.send(RedisCommand("SET", "holdfast:fence:junk", "no number"))
            let steps = Tally()
            let dry = try await LockCluster.forgetIdle(locks.configuration, olderThan: .zero, dryRun: true) { _, _ in
                steps.add(1)
            }
            #expect(steps.value >= 6 && dry.nodes[0].idle == 3001 && dry.nodes[0].forgotten == 0)
            #expect(try await client.send(RedisCommand("DBSIZE")).integer == 3005)
            let sweep = try await LockCluster.forgetIdle(locks.configuration, olderThan: .zero)
            #expect(sweep.nodes[0].forgotten == 3000)
            #expect(sweep.nodes[0].failure?.code == .server, "the counter that is none is told of")
            #expect(try await client.send(RedisCommand("DBSIZE")).integer == 5)
            let lease = try await locks.acquire(LockName("n7"), ttl: .ample)
            #expect(lease.token > FencingToken(rawValue: 3000))
            await #expect(throws: LockError.self) {
                try await LockCluster.forgetIdle(locks.configuration, olderThan: .seconds(-1))
            }
        }
    }
}
