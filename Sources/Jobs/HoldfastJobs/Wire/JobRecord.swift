import Foundation
public import HoldfastRuntime
import HoldfastValues

/// A job's record: RQ's hash `rq:job:<id>` with the fields that Holdfast adds.
public struct JobRecord: Sendable, Hashable {
    public let id: JobID
    public let queue: QueueName
    public let status: JobStatus
    public let description: String
    public let createdAt: WallTime?
    public let enqueuedAt: WallTime?
    public let startedAt: WallTime?
    public let endedAt: WallTime?
    /// The worker that runs the job or ran it last. Empty before the first execution.
    public let workerName: String
    /// The time limit for one execution; nil means none.
    public let timeout: Duration?
    public let resultTTL: Retention?
    public let failureTTL: Retention?
    public let retriesLeft: Int?
    public let retryIntervals: [Int]
    /// How many more times the job runs after a success.
    public let repeatsLeft: Int?
    /// The jobs that it depends on.
    public let dependencies: [JobID]
    public let group: GroupName?
    /// The key that only one live job may have; see ``JobOption/unique(_:whenLive:)``.
    public let uniqueKey: String?
    /// The limit that the job shares with others of the same key.
    public let limit: JobLimit?
    /// The stored field `data`. ``payload()`` reads it.
    public let data: [UInt8]
    /// The field `meta`: JSON, or a pickle if a Python producer chose that. Empty if there is none.
    public let meta: [UInt8]

    /// How often the job was started since Holdfast last enqueued it with this id.
    public let executions: Int
    /// The number of the newest execution. It grows with every execution as long as the record exists.
    public let token: Int64
    /// How many executions ended because their lease expired.
    public let crashes: Int
    /// Whether it fails if its worker dies, and is not repeated.
    package let isAtMostOnce: Bool

    /// The progress from ``JobContext/report(progress:_:)``, 0 to 1; nil if there is none.
    public var progress: Double? { (try? meta(JobContext.progressName)) ?? nil }

    /// A value in ``meta``; nil if there is none.
    /// - Throws: ``JobsError`` with `unreadable` if it is not a `Value`, or if ``meta`` is not a JSON object.
    public func meta<Value: Decodable>(
        _ name: String, as type: Value.Type = Value.self
    ) throws(JobsError) -> Value? {
        guard !meta.isEmpty else { return nil }
        do {
            let object = try JSONSerialization.jsonObject(with: Data(meta)) as? [String: Any] ?? [:]
            guard let value = object[name] else { return nil }
            let data = try JSONSerialization.data(withJSONObject: value, options: .fragmentsAllowed)
            return try JSONDecoder.rq.decode(type, from: data)
        } catch {
            throw JobsError(.unreadable, "meta.\(name) of the job \(id) is not a \(type): \(JobPayload.reason(error))")
        }
    }

    /// - Throws: ``JobsError`` with `pickled` or `tooLarge`.
    public func payload() throws(JobsError) -> JobPayload { try JobPayload(field: data) }
}

extension JobRecord {
    /// - Throws: ``JobsError`` with `noSuchJob` if `data` is missing, as in RQ, and `unreadable` for an unknown status
    ///   or an invalid queue name.
    init(id: JobID, fields: [String: [UInt8]], queue fallback: QueueName? = nil) throws(JobsError) {
        func text(_ name: JobRecordField) -> String? { fields[job: name].map { String(decoding: $0, as: UTF8.self) } }
        func time(_ name: JobRecordField) -> WallTime? { text(name).flatMap(RQTime.parse) }
        guard let data = fields[job: .data] else { throw JobsError(.noSuchJob, "there is no job \(id)") }
        let statusText = text(.status) ?? JobStatus.created.rawValue
        guard let status = JobStatus(rawValue: statusText) else {
            throw JobsError(.unreadable, "the job \(id) has the unknown status \"\(statusText.prefix(40))\"")
        }
        if let origin = text(.origin) {
            queue = try QueueName(origin)
        } else if let fallback {
            queue = fallback
        } else {
            throw JobsError(.unreadable, "the record of the job \(id) does not name its queue (origin)")
        }
        self.id = id
        self.data = data
        self.status = status
        description = text(.description) ?? ""
        createdAt = time(.createdAt)
        enqueuedAt = time(.enqueuedAt)
        startedAt = time(.startedAt)
        endedAt = time(.endedAt)
        workerName = text(.worker) ?? ""
        timeout = Self.timeout(field: text(.timeout))
        resultTTL = Retention(field: text(.resultTTL))
        failureTTL = Retention(field: text(.failureTTL))
        retriesLeft = text(.retriesLeft).flatMap { Int($0) }
        retryIntervals = JSONList.integers(text(.retryIntervals) ?? "")
        repeatsLeft = text(.repeatsLeft).flatMap { Int($0) }
        dependencies = JSONList.texts(text(.dependencies) ?? "").compactMap { try? JobID(existing: $0) }
        group = text(.group).flatMap { try? GroupName($0) }
        uniqueKey = text(.uniqueKey)
        limit = JobLimit(text: text)
        meta = fields[job: .meta] ?? []
        executions = text(.executions).flatMap { Int($0) } ?? 0
        token = text(.token).flatMap { Int64($0) } ?? 0
        crashes = text(.crashes).flatMap { Int($0) } ?? 0
        isAtMostOnce = fields[job: .atMostOnce]?.isEmpty == false
    }

    /// The default is 180 s, as in RQ. Zero and negative values mean no limit.
    static func timeout(field: String?) -> Duration? {
        guard let field, let seconds = Double(field), seconds.isFinite else { return .seconds(180) }
        return seconds <= 0 ? nil : .seconds(min(seconds, 1e9))
    }
}
