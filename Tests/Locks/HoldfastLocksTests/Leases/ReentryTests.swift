import HoldfastRuntime
import TestWorld
import Testing

@testable import HoldfastLocks

@Suite(.serialized, .timeLimit(.minutes(2))) struct ReentryTests {
    @Test func tasksThatReenterTakeTurnsAndMayAwaitTheirOwnTasks() async throws {
        try await withLockCluster(nodes: 1) { _, locks in
            let events = Log<Int>()
            try await locks.withLock("stock", ttl: .ample) { _ in
                try await withThrowingDiscardingTaskGroup { group in
                    for task in 0..<10 {
                        group.addTask {
                            try await locks.withLock("stock", reentrant: true) { _ in
                                events.add(task)
                                async let inner: Void = locks.withLock("stock", reentrant: true) { _ in
                                    try await locks.runtime.sleep(for: .milliseconds(2))
                                }
                                try await inner
                                events.add(task)
                            }
                        }
                    }
                }
            }
            let order = events.all
            #expect(order.count == 20 && stride(from: 0, to: 20, by: 2).allSatisfy { order[$0] == order[$0 + 1] })
        }
    }

    @Test func theLockIsHeldUntilATaskThatOutlivesTheBlockHasLeft() async throws {
        try await withLockCluster(nodes: 1) { _, locks in
            let (entered, bodyEnded, mayLeave) = (WakeUp(), WakeUp(), WakeUp())
            async let outer = locks.withLock("report", ttl: .ample) { _ in
                let task = Task {
                    try await locks.withLock("report", reentrant: true) { _ in
                        entered.signal()
                        await mayLeave.wait()
                    }
                }
                await entered.wait()
                bodyEnded.signal()
                return task
            }
            await bodyEnded.wait()
            for _ in 0..<20 {
                await #expect(throws: LockError.self) { try await locks.acquire("report", ttl: .ample) }
            }
            mayLeave.signal()
            try await outer.value
            _ = try await locks.acquire("report", ttl: .ample)
        }
    }

    @Test func aLimitOnTheWaitHoldsForATurnToo() async throws {
        try await withLockCluster(nodes: 1) { _, locks in
            try await locks.withLock("stock", ttl: .ample) { _ in
                let (entered, mayLeave) = (WakeUp(), WakeUp())
                async let first: Void = locks.withLock("stock", reentrant: true) { _ in
                    entered.signal()
                    await mayLeave.wait()
                }
                await entered.wait()
                await #expect(throws: LockError.held(name: "stock", retryAfter: nil, nodes: [])) {
                    try await locks.withLock("stock", wait: .upTo(.milliseconds(1)), reentrant: true) { _ in }
                }
                mayLeave.signal()
                try await first
                try await locks.withLock("stock", reentrant: true) { _ in }
            }
        }
    }

    @Test func readersThatReenterShareTheLock() async throws {
        try await withLockCluster(nodes: 1) { _, locks in
            let inside = Log<Int>()
            try await locks.withSharedLock("catalogue", ttl: .ample) { _ in
                try await withThrowingDiscardingTaskGroup { group in
                    for task in 0..<3 {
                        group.addTask {
                            try await locks.withSharedLock("catalogue", reentrant: true) { _ in
                                inside.add(task)
                                try await eventually { inside.all.count == 3 }
                            }
                        }
                    }
                }
            }
        }
    }
}
