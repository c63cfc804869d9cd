import HoldfastRuntime
import Testing

@Suite(.timeLimit(.minutes(1))) struct AsyncSemaphoreTests {
    @Test func aCancelledTaskLeavesTheLine() async throws {
        let line = AsyncSemaphore()
        #expect(await line.waitUnlessCancelled())
        let (entered, gate) = AsyncStream<Void>.makeStream()
        let waiter = Task {
            gate.finish()
            return await line.waitUnlessCancelled()
        }
        for await _ in entered {}
        waiter.cancel()
        #expect(await !waiter.value)
        line.signal()
        #expect(await line.waitUnlessCancelled())
    }

    @Test func aCancelledTaskThatMustGoOnGetsItsPermit() async {
        let semaphore = AsyncSemaphore(permits: 2)
        await semaphore.wait()
        await semaphore.wait()
        let waiter = Task { await semaphore.withPermit { 7 } }
        waiter.cancel()
        semaphore.signal()
        #expect(await waiter.value == 7)
    }
}
