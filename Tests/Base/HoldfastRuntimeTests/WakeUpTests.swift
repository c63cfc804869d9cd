import HoldfastRuntime
import Synchronization
import Testing

@Suite(.timeLimit(.minutes(1))) struct WakeUpTests {
    private let wakeUp = WakeUp()

    @Test func aSignalWakesTheWaitingTask() async {
        async let isSignalled = wakeUp.wait()
        wakeUp.signal()
        #expect(await isSignalled)
    }

    @Test func signalsBeforeTheWaitAreKeptOnce() async {
        wakeUp.signal()
        wakeUp.signal()
        #expect(await wakeUp.wait())
        #expect(await !wakeUp.wait { end in end() })
    }

    @Test func aResetForgetsTheSignal() async {
        wakeUp.signal()
        wakeUp.reset()
        #expect(await !wakeUp.wait { end in end() })
    }

    @Test func aCancelledTaskStopsWaitingAndLeavesNoSignal() async {
        let task = Task { [wakeUp] in await wakeUp.wait() }
        task.cancel()
        #expect(await !task.value)
        #expect(await !wakeUp.wait { end in end() })
    }

    /// A timer may fire when its wait is over and the next one has begun.
    @Test func aTimerEndsItsOwnWaitOnly() async {
        let late = Mutex<(@Sendable () -> Void)?>(nil)
        wakeUp.signal()
        await wakeUp.wait { end in late.withLock { $0 = end } }
        async let isSignalled = wakeUp.wait { _ in late.withLock { $0?() } }
        // A wait that was ended by mistake returns now.
        for _ in 0..<1000 { await Task.yield() }
        wakeUp.signal()
        #expect(await isSignalled)
    }

    @Test func aWaitEndsAtItsDeadline() async {
        let runtime = LiveRuntime()
        await wakeUp.wait(until: runtime.now, runtime)
        async let wait: Void = wakeUp.wait(until: runtime.now.advanced(by: .seconds(3600)), runtime)
        wakeUp.signal()
        await wait
    }
}
