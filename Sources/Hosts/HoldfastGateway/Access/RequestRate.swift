import HTTPTypes
import HoldfastRuntime
import Synchronization

/// Limits how many requests a caller may send ("token bucket").
struct RequestAllowance: Sendable {
    private var left: Double
    private var updated: Instant

    init(burst: Int, at now: Instant) {
        left = Double(burst)
        updated = now
    }

    /// Takes one request from the allowance.
    /// - Returns: nil if the request is allowed, else the time until the next one is.
    mutating func take(at now: Instant, perSecond rate: Double, burst: Int) -> Duration? {
        left = min(Double(burst), left + max(0, updated.duration(to: now).seconds) * rate)
        updated = now
        guard left < 1 else {
            left -= 1
            return nil
        }
        return .seconds((1 - left) / rate)
    }
}

/// The allowance of every caller.
final class RequestRate: Sendable {
    private let allowances = Mutex<[String: RequestAllowance]>([:])
    private let perSecond: Double
    private let burst: Int
    private let runtime: any Runtime

    init(perSecond: Double, burst: Int, runtime: any Runtime) {
        self.perSecond = perSecond
        self.burst = burst
        self.runtime = runtime
    }

    /// Those who send a wrong token share one allowance.
    func checkStranger() throws(Refusal) { try check("unknown") }

    /// - Parameter name: The name of a token, or of a person whom a proxy has let in.
    func check(_ name: String) throws(Refusal) {
        let now = runtime.now
        let pause = allowances.withLock {
            $0[name, default: RequestAllowance(burst: burst, at: now)].take(at: now, perSecond: perSecond, burst: burst)
        }
        guard let pause else { return }
        throw Refusal(
            .tooManyRequests, "rate", "\(name) may send \(perSecond) requests a second: wait, then ask again",
            retryAfter: pause)
    }
}
