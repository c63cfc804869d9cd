/// What happens to a job after an error.
public enum FailureVerdict: Sendable, Hashable {
    /// The job's ``RetryPolicy`` decides. Without one the job fails.
    case retryAsConfigured
    /// As if the handler had thrown ``RetryLater``.
    case retry(after: Duration, maximum: Int = RetryLater.defaultMaximum)
    /// The job fails for good, even if it has retries left.
    case never
}

/// Makes the job fail for good, even if it has retries left.
public struct PermanentFailure: Error, Sendable, CustomStringConvertible {
    public let description: String
    /// Whether the function did nothing.
    let isRefusal: Bool

    public init(_ reason: String) { self.init(reason, isRefusal: false) }

    package init(_ reason: String, isRefusal: Bool) { (description, self.isRefusal) = (reason, isRefusal) }
}

/// This worker cannot run the job, but another one may: during a deployment, old workers take the jobs of new producers
/// too. So the job's ``RetryPolicy`` decides, as in RQ.
package struct UnsuitedWorker: Error, CustomStringConvertible {
    package let description: String

    package init(_ reason: String) { description = reason }
}

/// The failure of a function in another language, with the text that this language gives it.
package struct ForeignFailure: Error, CustomStringConvertible {
    package let description: String
    /// Whether the function did nothing.
    let isRefusal: Bool

    package init(_ reason: String, isRefusal: Bool = false) { (description, self.isRefusal) = (reason, isRefusal) }
}

/// Returns the job to the front of its queue, because its worker stops. This counts neither as a retry nor as a crash.
package struct HandBack: Error {
    package init() {}
}

/// Runs the job again after a pause, without using up a retry of its policy.
///
/// This is RQ's `return Retry(max=…, interval=…)`. The field `number_of_retries` counts it, and the result has the kind
/// ``JobResult/Outcome/retried``.
public struct RetryLater: Error, Sendable, Hashable, CustomStringConvertible {
    /// The pause, rounded up to milliseconds. Negative values count as zero.
    public let pause: Duration
    /// How often a job may do this in all. The next time it fails.
    public let maximum: Int
    public let description: String

    public static let defaultMaximum = 100

    public init(after pause: Duration, maximum: Int = Self.defaultMaximum, _ reason: String = "asked to be run later") {
        self.pause = max(.zero, pause)
        self.maximum = max(1, maximum)
        description = reason
    }
}

extension JobResult {
    /// A function says with an error of this name that it did nothing.
    package static let refusalName: String = "Refused"

    /// Whether the error's type, or a class that it inherits from, has that name.
    static func isRefusal(_ error: any Error) -> Bool {
        sequence(first: Mirror(reflecting: error), next: \.superclassMirror).contains {
            "\($0.subjectType)" == refusalName
        }
    }
}
