import HoldfastLocks
import RedisFixture
import Testing

extension Sample {
    private static let day = Duration.seconds(86_400)

    /// Locks of every kind: one that was held and given back, and some that stay held.
    mutating func storeLocks() async throws {
        for _ in 0..<3 {
            let lease = try await locks.acquire(LockName("free"))
            memo.tokens["free"] = lease.token.rawValue
            await locks.release(lease)
        }
        memo.tokens["held"] = try await locks.acquire(LockName("held"), ttl: Self.day).token.rawValue
        let pair = try await locks.acquire(all: [LockName("left"), LockName("right")], ttl: Self.day)
        memo.tokens["left"] = pair.token.rawValue
        memo.tokens["right"] = pair.token.rawValue
        for _ in 0..<2 {
            memo.tokens["read"] = try await locks.acquireShared(LockName("read"), ttl: Self.day).token.rawValue
        }
        let slot = try await locks.acquireSlot(of: LockName("slots"), slots: 2, ttl: Self.day)
        memo.tokens[slot.name.text] = slot.token.rawValue
    }

    /// Clients that got a lock before the upgrade keep it, and are listed.
    func checkHeldLocks() async throws {
        let held = try await LockCluster.held(locks.configuration).locks
        #expect(Set(held.map(\.name.text)) == Set(memo.tokens.keys).subtracting(["free"]))
        for lock in held {
            #expect(
                lock.isHeld && lock.label == "sample" && lock.mode == (lock.name.text == "read" ? .shared : .exclusive))
            #expect(lock.token?.rawValue == memo.tokens[lock.name.text], "\(lock)")
        }
        for name in memo.tokens.keys where name != "free" {
            let error = await #expect(throws: LockError.self) { try await locks.acquire(LockName(name)) }
            if case .held = error { continue }
            Issue.record("\(name): \(String(describing: error))")
        }
        // Readers let further ones in, and a semaphore has one slot left.
        await locks.release(try await locks.acquireShared(LockName("read")))
        let slot = try await locks.acquireSlot(of: LockName("slots"), slots: 2)
        #expect(memo.tokens[slot.name.text] == nil)
        await #expect(throws: LockError.self) { try await locks.acquireSlot(of: LockName("slots"), slots: 2) }
        await locks.release(slot)
    }

    /// Every token is larger than those that were issued before.
    /// - Parameter names: Of locks that nobody holds.
    func checkTokens(of names: some Collection<String>) async throws {
        #expect(!names.isEmpty)
        for name in names {
            let lease = try await locks.acquire(LockName(name))
            let before = try #require(memo.tokens[name])
            #expect(lease.token.rawValue > before, "\(name)")
            await locks.release(lease)
        }
    }
}
