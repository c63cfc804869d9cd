import HoldfastRedis
import Synchronization
import Testing

/// The event loop as an executor of tasks.
@Suite(.timeLimit(.minutes(1))) struct StrandTests {
    private final class Turns: Sendable {
        let count = Atomic<Int>(0)
    }

    @Test func everyJobRunsOnTheStrandWhoeverSetsItOff() async {
        let strand = NIOTransport().makeStrand()
        let turns = Turns()
        await withTaskGroup(of: Void.self) { group in
            for _ in 0..<100 {
                group.addTask {
                    // From another thread, and then, by its yields, from the strand itself.
                    await withTaskExecutorPreference(strand.executor) {
                        for _ in 0..<100 {
                            #expect(strand.isCurrent)
                            turns.count.add(1, ordering: .relaxed)
                            await Task.yield()
                        }
                    }
                }
            }
        }
        #expect(turns.count.load(ordering: .relaxed) == 10_000)
    }

    /// Jobs that set each other off for ever must leave the loop its turns.
    @Test func jobsDoNotKeepTheLoopFromItsOtherWork() async {
        let strand = NIOTransport().makeStrand()
        let spinner = Task(executorPreference: strand.executor) {
            while !Task.isCancelled { await Task.yield() }
        }
        for _ in 0..<100 {
            await withCheckedContinuation { continuation in strand.execute { continuation.resume() } }
            await withCheckedContinuation { continuation in
                _ = strand.schedule(after: .microseconds(10)) { continuation.resume() }
            }
        }
        spinner.cancel()
        await spinner.value
    }
}
