import HoldfastCluster
import HoldfastRedis
import HoldfastValues
import TestWorld
import Testing

@testable import HoldfastLocks

@Suite(.timeLimit(.minutes(2))) struct NameVersionTests {
    private let name: LockName
    /// While it is paused, a read waits for all nodes. Otherwise the last node has 25 ms.
    private let clock = ManualClock(isRunning: true)

    init() throws { name = try LockName("order/7") }

    private func version(_ locks: LockCluster) async -> NameVersion {
        await locks.versions(of: [name]).versions[name] ?? .lost
    }

    private func open(_ id: String, writes: Bool = true, _ locks: LockCluster) async throws -> NameStates {
        try await locks.open(WriteClaim(id: id, holder: "of \(id)", names: [name: writes])) { _ in true }
    }

    @Test func onlyAWriteChangesAVersion() async throws {
        try await withLockCluster(nodes: 3, runtime: clock) { _, locks in
            clock.pause()
            let read = await version(locks)
            let kept = try await KeptLease([name], on: locks, as: "a", wait: .none)
            _ = try await open("refused", locks)
            locks.close(claims: ["refused"], on: [name], writer: nil)
            _ = try await open("needs", writes: false, locks)
            locks.close(claims: ["needs"], on: [name], writer: "a")
            let states = try await open("writes", locks)
            #expect(states.rivals.isEmpty && states.versions[name]?.matches(read) == true)

            let during = await version(locks)
            locks.close(claims: ["writes"], on: [name], writer: "a")
            await kept.release()
            let after = await locks.versions(of: [name])
            #expect(after.writers[name] == "a" && after.versions[name]?.matches(states.afterWrite) == true)
            #expect(!read.matches(states.afterWrite) && !during.matches(states.afterWrite))
        }
    }

    @Test func aWriteSeesEveryOpenClaimAndAReadOnlyThoseThatWrite() async throws {
        try await withLockCluster(nodes: 3) { _, locks in
            _ = try await open("r1", writes: false, locks)
            #expect(try await open("r2", writes: false, locks).rivals.isEmpty)
            #expect(try await open("w", locks).rivals.map(\.id).sorted() == ["r1", "r2"])
            #expect(try await open("r3", writes: false, locks).rivals.map(\.holder) == ["of w"])
        }
    }

    /// The second holder waits in line, so the first one hands the lock over.
    @Test func everyPlainHolderCountsAsAWriter() async throws {
        try await withLockCluster(nodes: 3) { _, locks in
            let before = await version(locks)
            let during = try await locks.withLock(name, ttl: .ample) { _ in await version(locks) }
            #expect(during.isLost)
            try await eventually { await !version(locks).isLost }
            #expect(await !version(locks).matches(before))

            let kept = try await KeptLease([name], on: locks, as: "a", wait: .upTo(.seconds(30)))
            let held = await version(locks)
            async let second: Void = locks.withLock(name, ttl: .ample, wait: .upTo(.seconds(30))) { _ in }
            try await locks.expectLine(1, for: name)
            await kept.release()
            try await second
            try await eventually { await !version(locks).isLost }
            #expect(await !version(locks).matches(held) && !held.isLost)
        }
    }

    @Test func aPlainHolderBetweenAClaimAndItsEndIsNotHidden() async throws {
        try await withLockCluster(nodes: 3) { _, locks in
            let expected = try await open("late", locks).afterWrite
            try await locks.withLock(name, ttl: .ample) { _ in }
            locks.close(claims: ["late"], on: [name], writer: "a")
            try await eventually { await !version(locks).isLost }
            #expect(await !version(locks).matches(expected))
        }
    }

    @Test func aVersionOutlivesOneNodeAndTheRestartOfWholeOnes() async throws {
        try await withLockCluster(nodes: 3, runtime: clock) { servers, locks in
            clock.pause()
            try await eventually { await !version(locks).text.split(separator: ",").dropFirst(2).isEmpty }
            let read = await version(locks)
            await servers.nodes[0].kill()
            #expect(await version(locks).matches(read))
            await servers.nodes[1].kill()
            #expect(await version(locks).isLost)
            await #expect(throws: LockError.self) { _ = try await open("w", locks) }

            clock.resume()
            for node in servers.nodes.prefix(2) { try await node.restart() }
            try await eventually { locks.votingNodes == 3 }
            clock.pause()
            #expect(await version(locks).matches(read))
        }
    }

    /// The nodes have their stamps again, but each might have gone back to an older one.
    @Test func aNodeThatMayHaveLostDataBeginsANewEpoch() async throws {
        try await withLockCluster(nodes: 3, maximumTTL: .seconds(1), runtime: clock) { servers, locks in
            clock.pause()
            let read = await version(locks)
            clock.resume()
            _ = try await locks.onEachNode(RedisCommand("HDEL", locks.keys.node, "durable"))
            for node in servers.nodes.prefix(2) {
                await node.kill()
                try await eventually { locks.votingNodes == 2 }
                try await node.restart()
                try await eventually { locks.votingNodes == 3 }
            }
            clock.pause()
            let now = await version(locks)
            #expect(!now.isLost && !now.matches(read) && !read.isReplaced(by: now))
        }
    }

    @Test(arguments: ["nobody", "another name", "a checked write", "a plain holder", "a forgotten holder"])
    func theClockTellsWhetherANameWasWrittenSinceAList(writer: String) async throws {
        try await withLockCluster(nodes: 3, runtime: clock) { _, locks in
            clock.pause()
            let clock = try await locks.awaitVersions(of: [], advancingClock: true).clock
            switch writer {
            case "another name": try await locks.withLock("order/8", ttl: .ample) { _ in }
            case "a checked write":
                _ = try await open("w", locks)
                locks.close(claims: ["w"], on: [name], writer: "a")
            case "a plain holder", "a forgotten holder": try await locks.withLock(name, ttl: .ample) { _ in }
            default: break
            }
            if writer == "a forgotten holder" {
                try await eventually {
                    await locks.sweep(olderThan: .zero)
                    _ = try await locks.onEachNode(RedisCommand("DEL", locks.keys.sweep))
                    var left: Int64 = 0
                    for node in locks.nodes {
                        left +=
                            try await node.client.send(RedisCommand("EXISTS", locks.keys.counter(name))).integer ?? 1
                    }
                    return left == 0
                }
            }
            let isUnwritten = await locks.versions(of: [name]).ages[name]?.isBefore(ReadClock(text: clock.text))
            #expect(isUnwritten == ["nobody", "another name"].contains(writer))
        }
    }

    @Test func aForgottenVersionDoesNotComeBack() async throws {
        try await withLockCluster(nodes: 3) { _, locks in
            let read = await version(locks)
            _ = try await locks.onEachNode(RedisCommand("DEL", locks.keys.version(name)))
            #expect(await !version(locks).matches(read))
            #expect(NameVersion(text: read.text) == read && NameVersion(text: "").isLost)
        }
    }
}
