import Foundation
public import HoldfastRuntime

/// An entry of a job's result stream `rq:results:<id>`.
public struct JobResult: Sendable, Hashable, Codable {
    /// RQ's numbers.
    public enum Outcome: Int, Sendable, Hashable, Codable {
        case successful = 1
        case failed = 2
        case stopped = 3
        case retried = 4
        case maximumRetriesExceeded = 5
    }

    public let jobID: JobID
    public let outcome: Outcome
    /// The return value as JSON; nil for Python's `None` and for failures.
    public let returnValue: [UInt8]?
    /// The reason of a failure, with the traceback if it comes from Python.
    public let failure: String?
    public let workerName: String
    public let executionID: String?
    /// The server's time when it was recorded, to the millisecond.
    public let recordedAt: WallTime

    /// Whether the function did nothing. Nil if the worker has not recorded that: RQ's, or one of an earlier release.
    package let isRefusal: Bool?
    /// Whether it did nothing because its worker could not call it. Nil if the worker has not recorded that.
    package let isUnsuited: Bool?

    /// The id of the entry in the stream.
    let entry: String

    /// Longer texts of failures are cut when they are written.
    static let maximumFailureBytes = 64 << 10

    /// The line of ``failure`` that names the error, also within the stack trace of a common language. Otherwise it is
    /// the last line. Empty for a success.
    public var reason: String { StackTrace(failure ?? "").reason }

    /// The return value as a `Value`. A missing value decodes as JSON's `null`.
    /// - Throws: ``JobsError`` with `failed` and the job's reason unless it has succeeded; with `unreadable` if the
    ///   value is of another type.
    public func value<Value: Decodable>(as type: Value.Type = Value.self) throws(JobsError) -> Value {
        guard outcome == .successful else {
            let end: String =
                outcome == .stopped ? "was stopped" : outcome == .retried ? "will run again" : "has failed"
            throw JobsError(.failed, "the job \(jobID) \(end)" + (reason.isEmpty ? "" : ": \(reason)"))
        }
        do {
            return try JSONDecoder.rq.decode(type, from: Data(returnValue ?? Array("null".utf8)))
        } catch {
            throw JobsError(
                .unreadable, "the result of the job \(jobID) is not a \(type): \(JobPayload.reason(error))")
        }
    }

    /// Reads a stream entry's id and fields.
    init(jobID: JobID, entry: String, fields: [String: [UInt8]]) throws(JobsError) {
        func text(_ name: ResultField) -> String? { fields[name.rawValue].map { String(decoding: $0, as: UTF8.self) } }
        guard let number = text(.type).flatMap({ Int($0) }), let outcome = Outcome(rawValue: number) else {
            throw JobsError(.unreadable, "the job \(jobID) has a result of an unknown type")
        }
        self.jobID = jobID
        self.outcome = outcome
        self.entry = entry
        workerName = text(.worker) ?? ""
        executionID = text(.execution)
        isRefusal = text(.refused).map { $0 == "1" }
        isUnsuited = text(.unsuited).map { $0 == "1" }
        let milliseconds = entry.split(separator: "-").first.flatMap { Int64($0) } ?? 0
        recordedAt = WallTime(microseconds: milliseconds.multipliedReportingOverflow(by: 1000).partialValue)
        if let encoded = text(.value) {
            guard let value = Data(base64Encoded: encoded) else {
                throw JobsError(.unreadable, "the result of the job \(jobID) is not valid base64")
            }
            returnValue = Array(value)
        } else {
            returnValue = nil
        }
        // Python records no text for this.
        let usedUp: String? = outcome == .maximumRetriesExceeded ? "it asked for more retries than it has" : nil
        failure = text(.failure).map(Self.decode(failure:)) ?? usedUp
    }

    /// When Python enqueues a job under a used id, the old results stay. Their times are in whole milliseconds. A job
    /// that has run to its end has a result of its own, whatever its producer's clock says.
    func isOfEarlierJob(_ status: JobStatus?, createdAt: WallTime?) -> Bool {
        (status?.isFinal == false || status == .canceled)
            && recordedAt.microseconds + 1000 <= createdAt?.microseconds ?? 0
    }

    /// RQ's form of a failure's text: base64 of zlib of UTF-8.
    static func encode(failure: String) -> String {
        let cut = Array(failure.utf8.prefix(maximumFailureBytes))
        return Data(Zlib.deflate(Array(String(decoding: cut, as: UTF8.self).utf8))).base64EncodedString()
    }

    static func decode(failure: String) -> String {
        guard let compressed = Data(base64Encoded: failure),
            case .bytes(let bytes) = Zlib.inflate(Array(compressed), limit: 4 << 20)
        else { return "(the failure's text cannot be read)" }
        return String(decoding: bytes, as: UTF8.self)
    }
}
