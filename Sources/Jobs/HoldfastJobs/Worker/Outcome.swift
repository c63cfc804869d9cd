import HoldfastCrypto
import HoldfastRedis
import HoldfastRuntime
import HoldfastValues

/// How an execution ended. For a new kind of ending add a case here, and a function of its kind to
/// ``JobScripts/complete``.
enum Outcome: Sendable, Hashable {
    /// The handler returned. Nil stands for Python's `None`.
    case success([UInt8]?)
    case failure(reason: String, retry: RetryRule, kind: FailureKind = .failure)
    /// The handler threw ``RetryLater``. `maximum` bounds how often it may do that.
    case later(reason: String, pause: Duration, maximum: Int)
    /// Returned to the queue, without using up a retry. `begun` says whether the handler had been called.
    case unfinished(begun: Bool)

    enum FailureKind: String, Sendable {
        case failure
        /// The function did nothing.
        case refusal
        /// This worker could not call the function.
        case unsuited

        init(isRefusal: Bool) { self = isRefusal ? .refusal : .failure }
    }

    enum RetryRule: Sendable, Hashable {
        /// The job's `retries_left` and `retry_intervals` decide, as in RQ.
        case policy
        case never
    }

    /// The script's arguments `kind`, `value` and `rule`.
    /// - Parameter chance: The random number in `0..<1` for a retry policy with jitter.
    func arguments(chance: Double) -> (kind: RedisArgument, value: RedisArgument, rule: RedisArgument) {
        switch self {
        case .success(let json): ("value", json.map { RedisArgument(Base64.encode($0)) } ?? "", "")
        case .failure(let reason, let retry, let kind):
            (RedisArgument(kind.rawValue), Self.encode(reason), retry == .never ? "never" : RedisArgument(chance))
        case .later(let reason, let pause, let maximum):
            ("later", Self.encode(reason), "\(Double(pause.nanoseconds) / 1e9) \(maximum)")
        case .unfinished(let begun): ("return", begun ? 1 : 0, "")
        }
    }

    /// The size of its content, before it is encoded.
    var bytes: Int {
        switch self {
        case .success(let json): json?.count ?? 0
        case .failure(let reason, _, _), .later(let reason, _, _): reason.utf8.count
        case .unfinished: 0
        }
    }

    private static func encode(_ reason: String) -> RedisArgument { RedisArgument(JobResult.encode(failure: reason)) }
}

/// An outcome to record.
struct Completion: Sendable {
    let execution: Execution
    let outcome: Outcome
    /// When the handler started, by the server's clock: the time of the claim plus the time since then.
    let begunAt: WallTime
    let span: Duration
    let endedAt: Instant
    /// Whether observers have already seen how it ended: its lease was lost.
    var isReported = false

    /// Its arguments, if it is not part of a section.
    var arguments: [RedisArgument] {
        let (kind, value, rule) = outcome.arguments(chance: execution.chance)
        return JobScripts.Outcome.arguments {
            switch $0 {
            case .queue: RedisArgument(execution.queue.text)
            case .job: RedisArgument(execution.job.text)
            case .execution: RedisArgument(execution.id)
            case .started: RedisArgument(RQTime.seconds(begunAt))
            case .ran: RedisArgument(span.seconds)
            case .kind: kind
            case .value: value
            case .rule: rule
            case .keep: RedisArgument(execution.keep)
            }
        }
    }

    /// Its arguments in a section of plain successes.
    var plainArguments: [RedisArgument] {
        JobScripts.PlainSuccess.arguments {
            switch $0 {
            case .job: RedisArgument(execution.job.text)
            case .execution: RedisArgument(execution.id)
            case .started: RedisArgument(RQTime.seconds(begunAt))
            case .value: outcome.arguments(chance: 0).value
            }
        }
    }
}
