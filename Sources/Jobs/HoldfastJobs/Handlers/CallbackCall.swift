import Foundation

/// The argument of a callback's function. Register the function like any other:
///
///     handlers.register("reports.done") { (call: CallbackCall, context) in … }
///
/// The callback is a separate job in the queue `<queue>.callbacks`. Workers of `<queue>` serve that queue
/// automatically. The job is created atomically with the recorded outcome, so each outcome has exactly one. It runs at
/// least once, and is tried again if it fails (``retries``). After the last retry it is among the failed jobs of its
/// queue.
public struct CallbackCall: Decodable, Sendable {
    public enum Kind: String, Decodable, Sendable, Hashable { case success, failure, stopped }

    public let kind: Kind
    /// The job that has ended.
    public let jobID: String
    public let queue: String
    /// The execution that has ended.
    public let executionID: String
    /// Whether the job runs again: it has retries left, or it repeats.
    public let runsAgain: Bool
    /// What the job returned, as JSON; nil for Python's `None` and for failures.
    public let returnValue: [UInt8]?
    /// The reason of a failure.
    public let failure: String?

    /// The retries of a failed callback: ten within about 17 minutes.
    public static let retries = RetryPolicy.exponential(10, first: .seconds(1), cap: .seconds(600))

    enum CodingKeys: String, CodingKey {
        case kind
        case jobID = "job_id"
        case queue
        case executionID = "execution_id"
        case runsAgain = "runs_again"
        case returnValue = "return_value"
        case failure = "exc_string"
    }

    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        kind = try container.decode(Kind.self, forKey: .kind)
        jobID = try container.decode(String.self, forKey: .jobID)
        queue = try container.decode(String.self, forKey: .queue)
        executionID = try container.decode(String.self, forKey: .executionID)
        runsAgain = try container.decode(Bool.self, forKey: .runsAgain)
        // In base64, as in RQ's result stream.
        let value = try container.decodeIfPresent(String.self, forKey: .returnValue)
        returnValue = value.flatMap { Data(base64Encoded: $0) }.map { Array($0) }
        failure = try container.decodeIfPresent(String.self, forKey: .failure).map(JobResult.decode(failure:))
    }

    /// The return value as a `Value`. A missing value decodes as JSON's `null`.
    /// - Throws: ``JobsError`` with `unreadable`.
    public func value<Value: Decodable>(as type: Value.Type = Value.self) throws(JobsError) -> Value {
        do {
            return try JSONDecoder.rq.decode(type, from: Data(returnValue ?? Array("null".utf8)))
        } catch {
            throw JobsError(.unreadable, "the result of the job \(jobID) is not a \(type): \(JobPayload.reason(error))")
        }
    }
}
