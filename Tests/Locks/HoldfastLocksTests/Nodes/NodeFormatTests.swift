import HoldfastRedis
import HoldfastRuntime
import TestWorld
import Testing

@testable import HoldfastLocks

@Suite("The format of lock nodes", .serialized, .timeLimit(.minutes(1))) struct NodeFormatTests {
    private static let read = RedisCommand("HGET", "holdfast:node", "format")
    private static let raise = RedisCommand("HINCRBY", "holdfast:node", "format", 1)
    private static let remove = RedisCommand("HDEL", "holdfast:node", "format")

    private func check(_ servers: [RedisClient], connect: () async throws -> LockCluster) async throws {
        func isCurrent() async throws -> Bool {
            try await servers.concurrentMap { try await $0.send(Self.read).integer }
                .allSatisfy { $0 == Int64(StoredFormat.current) }
        }
        #expect(try await isCurrent())
        for server in servers { try await server.send(Self.remove) }
        let migrating = try await connect()
        await migrating.release(try await migrating.acquire("a", ttl: .seconds(1), wait: .forever))
        try await eventually { try await isCurrent() }
        await migrating.close()

        for server in servers { try await server.send(Self.raise) }
        let refusal = await #expect(throws: LockError.self) {
            let outdated = try await connect()
            await outdated.release(try await outdated.acquire("b", ttl: .seconds(1)))
        }
        #expect("\(try #require(refusal))".contains("the format \(StoredFormat.current + 1)"))
    }

    @Test func nodesGetTheirNumberAndALaterOneIsRefused() async throws {
        try await MoveStage.with(spares: 0, maximumTTL: .seconds(1)) { stage in
            try await check(stage.old.nodes.map(\.client)) { try await LockCluster.open(stage.old.configuration) }
        }
    }

    @Test func soDoesAStoreThatIsItsOwnLockNode() async throws {
        try await OneServer.with(nodes: 0) { server in
            let first = try await server.first()
            await first.release(try await first.acquire(server.name, ttl: .seconds(1), wait: .forever))
            try await check(first.nodes.map(\.client)) { try await LockCluster.open(try server.configuration()) }
            await first.close()
        }
    }
}
