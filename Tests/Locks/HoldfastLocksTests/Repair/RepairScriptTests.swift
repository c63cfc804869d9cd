import Foundation
import HoldfastRedis
import Testing

@testable import HoldfastLocks

/// The steps of a repair at one real node, each also without its protection.
@Suite(.serialized, .timeLimit(.minutes(1))) struct RepairScriptTests {
    private struct Node {
        let locks: LockCluster
        // The name is a constant and valid.
        let name = try! LockName("r")

        @discardableResult
        func run(_ script: RedisScript, _ arguments: RedisArgument...) async throws -> [Int64] {
            let client = locks.nodes[0].client
            let reply = try await client.run(
                script, keys: [locks.keys.owner(name), locks.keys.counter(name), locks.keys.node],
                arguments: arguments + [RedisArgument(try client.serverInfo().runID)])
            return reply.integer.map { [1, $0] } ?? reply.array?.compactMap(\.integer) ?? []
        }

        /// Another client has the lock and gives it back.
        func tenure() async throws {
            try await expire()
            try await run(LockScripts.grant, "other", 50000, 0)
            try await expire()
        }

        func expire() async throws { _ = try await locks.onEachNode(RedisCommand("DEL", locks.keys.owner(name))) }
    }

    private func withNode(_ body: (Node) async throws -> Void) async throws {
        try await withLockCluster(nodes: 1) { _, locks in try await body(Node(locks: locks)) }
    }

    private func mutate(_ script: RedisScript, _ line: String, _ replacement: String) throws -> RedisScript {
        try #require(script.source.contains(line), "the script has changed: mend the mutation")
        return RedisScript(name: "mutant", script.source.replacingOccurrences(of: line, with: replacement))
    }

    @Test func aRaisedNodeRenewsTheOldTokenAndGrantsAboveTheLevel() async throws {
        try await withNode { node in
            #expect(try await node.run(LockScripts.grant, "holder", 50000, 0) == [1, 2])
            #expect(try await node.run(LockScripts.raise, "holder", 2, 50000, 5000) == [1, 0])
            #expect(try await node.run(LockScripts.extend, "holder", 2, 50000) == [1, 0])
            #expect(try await node.run(LockScripts.keep, "holder", 2, 50000) == [1, 0])
            #expect(await node.locks.holders(of: node.name).locks.map(\.token?.rawValue) == [2])
            // A node that forgets copies its floor from this mark.
            #expect(try await NodeRecord.read(node.locks.nodes[0].client, node.locks.keys).high >= 5000)
            try await node.expire()
            #expect(try await node.run(LockScripts.grant, "next", 50000, 0) == [1, 5002])
        }
    }

    @Test func aGrantThatArrivedAfterAnotherTenureCannotRaise() async throws {
        try await withNode { node in
            try await node.run(LockScripts.grant, "holder", 50000, 0)
            try await node.run(LockScripts.raise, "holder", 2, 50000, 4)
            try await node.tenure()
            #expect(try await node.run(LockScripts.grant, "holder", 50000, 0) == [1, 8])
            #expect(try await node.run(LockScripts.raise, "holder", 2, 50000, 100) == [0, 0])
            let trusting = try mutate(LockScripts.raise, "return tonumber(counter or 0) <=", "return true or 0 <=")
            #expect(try await node.run(trusting, "holder", 2, 50000, 100) == [1, 0])
        }
    }

    @Test func aNodeThatHasCountedBeyondTheLevelIsNotRestored() async throws {
        try await withNode { node in
            for _ in 0..<3 { try await node.tenure() }
            #expect(try await node.run(LockScripts.restore, "holder", 2, 50000, 4) == [-6, 6])
            #expect(try await node.run(LockScripts.forget, 20) == [1, 20])
            #expect(try await node.run(LockScripts.restore, "holder", 2, 50000, 6) == [-6, 20])
            let careless = try mutate(LockScripts.restore, "if largest > token then", "if false then")
            #expect(try await node.run(careless, "holder", 2, 50000, 6) == [2, 0])
        }
    }

    @Test func aRestoreTakesNothingFromAnotherOwner() async throws {
        try await withNode { node in
            try await node.run(LockScripts.grant, "other", 50000, 0)
            #expect(try await node.run(LockScripts.restore, "holder", 2, 50000, 100) == [0, 0])
            try await node.expire()
            #expect(try await node.run(LockScripts.restore, "holder", 2, 50000, 100) == [2, 0])
            #expect(try await node.run(LockScripts.extend, "holder", 2, 50000) == [1, 0])
        }
    }

    @Test func aRaiseEndsTheReservationForAHandOver() async throws {
        try await withNode { node in
            try await node.run(LockScripts.grant, "holder", 50000, 0)
            try await node.run(LockScripts.reserve, "holder", 2, 50000)
            #expect(try await node.run(LockScripts.raise, "holder", 2, 50000, 100) == [1, 0])
            try await node.run(LockScripts.releaseReserved, "holder", "channel", 50000)
            #expect(try await node.run(LockScripts.grant, "next", 50000, 0) == [1, 102])
        }
    }

    @Test func aReaderRaisesOnlyWhereItsHoldWasKept() async throws {
        try await withNode { node in
            try await node.tenure()
            #expect(try await node.run(LockScripts.repairShared, "reader", 1, 50000, "", 1) == [-6, 2])
            #expect(try await node.run(LockScripts.repairShared, "reader", 1, 50000, "", 3) == [0, -1])
            #expect(try await node.run(LockScripts.repairShared, "reader", 3, 50000, "", 3) == [2, 0])
            #expect(try await node.run(LockScripts.repairShared, "reader", 3, 50000, "", 9) == [1, 0])
            #expect(try await node.run(LockScripts.grantShared, "later", 50000) == [1, 9])
        }
    }
}
