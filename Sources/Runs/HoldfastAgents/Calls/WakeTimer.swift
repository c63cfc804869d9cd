import HoldfastRuntime
import Synchronization

/// Limits the waits of one task. A timer that is set goes on for later waits, so quick steps do not each pay for one.
final class WakeTimer: Sendable {
    let runtime: any Runtime
    private let pending = Mutex<(time: Instant, news: WakeUp, task: OwnedTask)?>(nil)

    init(_ runtime: any Runtime) { self.runtime = runtime }

    /// Waits for a signal, at most until `time`. The timer of an earlier wait may end this one sooner.
    func wait(for news: WakeUp, until time: Instant?) async {
        if let time {
            pending.withLock { pending in
                if let set = pending, set.news === news, set.time <= time { return }
                let task = runtime.own { [weak self, runtime] in
                    guard (try? await runtime.sleep(until: time)) != nil else { return }
                    self?.pending.withLock { if $0?.time == time { $0 = nil } }
                    news.signal()
                }
                pending = (time, news, task)
            }
        }
        await news.wait()
    }
}
