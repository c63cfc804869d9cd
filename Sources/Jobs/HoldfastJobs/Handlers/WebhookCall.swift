import HoldfastCrypto
import HoldfastJSON

/// The arguments of a delivery, as the completion script writes them (``Lua/follow``).
struct WebhookCall: Decodable, Sendable {
    let hook: Webhook
    let jobID: String
    let queue: String
    let enqueuedAt: String?
    let endedAt: String
    let failure: String?

    enum CodingKeys: String, CodingKey {
        case hook
        case jobID = "job_id"
        case queue
        case enqueuedAt = "enqueued_at"
        case endedAt = "ended_at"
        case failure = "exc_string"
    }

    /// RQ's payload, with the fields `type` and `timestamp` that the Standard Webhooks specification recommends.
    func body(_ context: JobContext) async throws -> [UInt8] {
        var function: String?
        if let id = try? JobID(existing: jobID) {
            let record = try await Queue(context.queue, client: context.client, keys: context.keys).fetch(id)
            function = try? record?.payload().function()
        }
        // Unknown fields are sent as null instead of being left out.
        var body: [String: String?] = [
            "type": "job.\(hook.event.rawValue)", "timestamp": endedAt, "job_id": jobID, "queue": queue,
            "func_name": function, "status": hook.event.rawValue, "enqueued_at": enqueuedAt, "ended_at": endedAt,
        ]
        if let failure { body["exc_info"] = JobResult.decode(failure: failure) }
        return try JobPayload.encode(body, as: "a webhook")
    }
}

/// The arguments of a delivery that is not about a job, as a script writes them (``Lua/notify``).
struct EventCall: Decodable, Sendable {
    let url: String
    let type: String
    let timestamp: String
    /// JSON.
    var data: String

    /// Decrypts the entry of a run's journal that the event reports. The store has copied it as it was.
    mutating func decrypt(with keys: KeySource) throws {
        guard let json = try? JSONValue(text: data), let sealed = json["sealed"]?.string, let run = json["run"]?.string
        else { return }
        let context: EncryptionContext = .entry(type == "run.asked" ? "asked" : "finished", of: run)
        var members: [String: JSONValue] =
            try JSONValue(bytes: try keys.open(Array(sealed.utf8), for: context, as: .text)).object ?? [:]
        for name in ["run", "agent", "number", "approval"] { members[name] = members[name] ?? json[name] }
        data = JSONValue.object(members).text
    }

    /// The members that the Standard Webhooks specification recommends.
    var body: [UInt8] {
        get throws(JobsError) {
            let (type, timestamp) = (
                try JobPayload.encode(type, as: "a type"), try JobPayload.encode(timestamp, as: "a time")
            )
            return Array("{\"type\":".utf8) + type + Array(",\"timestamp\":".utf8) + timestamp
                + Array(",\"data\":".utf8)
                + Array(data.utf8) + Array("}".utf8)
        }
    }
}
