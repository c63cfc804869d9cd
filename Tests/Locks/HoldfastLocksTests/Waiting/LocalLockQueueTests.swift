import HoldfastRedis
import HoldfastRuntime
import Testing

@testable import HoldfastLocks

extension LocalLockQueue {
    /// Runs `body` in the caller's turn, as a task that does not get the lock.
    fileprivate func run<Value>(
        _ name: String, atMost limit: Duration?, _ strand: any Strand, _ body: () async -> Value
    ) async -> Value? {
        guard let name = try? LockName(name) else { return nil }
        let request = LockRequest(name, ttl: .seconds(10))
        guard case .first? = await turn(for: request, since: LiveRuntime().now, atMost: limit, strand) else {
            return nil
        }
        defer { competed(for: request, lease: nil, strand) }
        return await body()
    }
}

@Suite struct LocalLockQueueTests {
    private let strand = NIOTransport().makeStrand()

    @Test(.timeLimit(.minutes(1))) func tasksRunOneAtATimeAndAllOfThemRun() async throws {
        let queue = LocalLockQueue()
        let name = "n"
        let strand = strand
        let inside = Tally()
        let passed = await withTaskGroup(of: Bool.self) { group in
            for _ in 0..<100 {
                group.addTask {
                    await queue.run(name, atMost: nil, strand) {
                        let alone = inside.add(1) == 1
                        await Task.yield()
                        inside.add(-1)
                        return alone
                    } ?? false
                }
            }
            var passed = 0
            for await alone in group where alone { passed += 1 }
            return passed
        }
        #expect(passed == 100 && queue.names == 0)
    }

    @Test(.timeLimit(.minutes(1))) func aTaskThatLeavesTheQueueDelaysNoOther() async throws {
        let queue = LocalLockQueue()
        let name = "n"
        let strand = strand
        let wakeUp = WakeUp()
        async let first = queue.run(name, atMost: nil, strand) { await wakeUp.wait(atMost: nil, strand) }
        while queue.names == 0 { await Task.yield() }
        let late = await queue.run(name, atMost: .milliseconds(1), strand) { true }
        #expect(late == nil)
        let cancelled = Task { await queue.run(name, atMost: nil, strand) { true } }
        cancelled.cancel()
        #expect(await cancelled.value == nil)
        async let last = queue.run(name, atMost: nil, strand) { true }
        wakeUp.signal()
        #expect(await first == true)
        #expect(await last == true)
        #expect(queue.names == 0)
    }

    /// A turn that comes just when its owner gives up must be handed on, and to one only.
    @Test(.timeLimit(.minutes(1)), arguments: 1...20) func turnsThatComeTooLateAreHandedOn(seed: UInt64) async {
        let queue = LocalLockQueue()
        let strand = strand
        var random = SeededGenerator(seed: seed)
        let inside = Tally()
        let crowded = Tally()
        await withTaskGroup(of: Void.self) { group in
            for number in 0..<200 {
                let limit = random.next() % 2 == 0 ? nil : Duration.microseconds(Int64(random.next() % 500))
                let isCancelled = random.next() % 4 == 0
                group.addTask {
                    let task = Task {
                        await queue.run("n\(number % 2)", atMost: limit, strand) {
                            if inside.add(1) > 2 { crowded.add(1) }
                            for _ in 0..<number % 5 { await Task.yield() }
                            inside.add(-1)
                        }
                    }
                    if isCancelled { task.cancel() }
                    await task.value
                }
            }
        }
        #expect(queue.names == 0 && crowded.value == 0)
    }
}
