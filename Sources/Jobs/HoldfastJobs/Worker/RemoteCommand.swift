import Foundation

/// A command to a worker, as RQ publishes it on `rq:pubsub:<worker>` in JSON.
enum RemoteCommand: Sendable, Hashable {
    case shutdown
    /// Running jobs fail. Those with retries left are tried again.
    case killHorse
    case stopJob(JobID)
    /// RQ 3.0.
    case stopExecution(JobID, String)

    /// RQ sends no longer messages.
    static let maximumBytes = 4096

    private struct Wire: Codable {
        var command: String
        var jobID: String?
        var executionID: String?

        enum CodingKeys: String, CodingKey {
            case command
            case jobID = "job_id"
            case executionID = "execution_id"
        }
    }

    /// Nil for messages that are not commands: anyone can publish anything.
    init?(_ bytes: [UInt8]) {
        guard bytes.count <= Self.maximumBytes,
            let wire = try? JSONDecoder().decode(Wire.self, from: Data(bytes))
        else { return nil }
        switch wire.command {
        case "shutdown": self = .shutdown
        case "kill-horse": self = .killHorse
        case "stop-job":
            guard let job = wire.jobID.flatMap({ try? JobID(existing: $0) }) else { return nil }
            self = .stopJob(job)
        case "stop-execution":
            guard let job = wire.jobID.flatMap({ try? JobID(existing: $0) }), let execution = wire.executionID else {
                return nil
            }
            self = .stopExecution(job, execution)
        default: return nil
        }
    }

    var encoded: [UInt8] {
        let members: KeyValuePairs<String, String> =
            switch self {
            case .shutdown: ["command": "shutdown"]
            case .killHorse: ["command": "kill-horse"]
            case .stopJob(let job): ["command": "stop-job", "job_id": job.text]
            case .stopExecution(let job, let execution):
                ["command": "stop-execution", "job_id": job.text, "execution_id": execution]
            }
        var json: [UInt8] = []
        for (name, value) in members {
            json += "\(json.isEmpty ? "{" : ", ")\"\(name)\": ".utf8
            _ = JSONScalar.append(value, to: &json)
        }
        return json + "}".utf8
    }
}
