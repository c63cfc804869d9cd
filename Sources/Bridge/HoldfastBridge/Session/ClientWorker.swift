import HoldfastJobs
import HoldfastRuntime
import HoldfastWorkflows
import Synchronization

/// Fits a worker to what its client can execute: more runs while some only wait, and none while its event loop stands.
final class ClientWorker: Sendable {
    private static let pingInterval: Duration = .seconds(1)
    /// The event loop counts as frozen when a ping has had no answer for so many intervals.
    private static let mostMissed: Int = 5
    /// As for a sleep, a run keeps its slot during a wait of this length.
    private static let shortWait: Duration = .seconds(1)
    /// Each execution that waits in this way has a lease, and perhaps a thread.
    private static let mostWaiting: Int = 1000

    /// So many threads may outlast their steps, unless the worker has more slots.
    private static let mostAbandoned: Int = 32

    let worker: Worker
    private let slots: Int
    private let hasHangingThreads: Atomic<Bool> = Atomic(false)
    private let runtime: any Runtime
    private let hasPong: Atomic<Bool> = Atomic(true)
    /// The number of open waits, by their executions.
    private let waits: Mutex<[Int64: Int]> = Mutex([:])

    init(_ worker: Worker, slots: Int, _ runtime: any Runtime) {
        self.slots = slots
        self.worker = worker
        self.runtime = runtime
    }

    /// The client counts the threads whose functions run on although their attempts have ended.
    func notePong(_ pong: Fields) throws(BridgeError) {
        let (blocked, abandoned) = try (pong.optionalInteger("blocked") ?? 0, pong.optionalInteger("abandoned") ?? 0)
        hasHangingThreads.store(blocked >= slots || abandoned >= max(slots, Self.mostAbandoned), ordering: .relaxed)
        hasPong.store(true, ordering: .relaxed)
    }

    /// Pings the client until the task is cancelled.
    /// - Parameter tell: Sends an event of this name.
    func watchEventLoop(tell: (String) -> Void) async {
        var missed: Int = 0
        var wasHanging: Bool = false
        repeat {
            if hasPong.exchange(false, ordering: .relaxed) {
                let isHanging = hasHangingThreads.load(ordering: .relaxed)
                if missed >= Self.mostMissed || isHanging != wasHanging {
                    worker.setObstacle(isHanging ? "its threads hang beyond their time limits: restart it" : nil)
                }
                (missed, wasHanging) = (0, isHanging)
                tell("ping")
                continue
            }
            missed += 1
            guard missed == Self.mostMissed else { continue }
            worker.setObstacle("the event loop is blocked: the worker's log shows where")
            tell("frozen")
        } while (try? await runtime.sleep(for: Self.pingInterval)) != nil
    }

    /// Lets another run use the slot of an execution, until the returned task is cancelled.
    /// - Parameter vacate: Gives up the other places that the execution has.
    func lendSlot(of execution: Int64, vacate: @escaping @Sendable () async -> Void) -> OwnedTask {
        runtime.own { [self] in
            guard (try? await runtime.sleep(for: Self.shortWait)) != nil else { return }
            await vacate()
            count(1, waitsOf: execution)
            await WakeUp().wait()
            count(-1, waitsOf: execution)
        }
    }

    private func count(_ change: Int, waitsOf execution: Int64) {
        waits.withLock { waits in
            waits[execution, default: 0] += change
            if waits[execution] == 0 { waits[execution] = nil }
            worker.setWaitingCount(min(waits.count, Self.mostWaiting))
        }
    }
}
