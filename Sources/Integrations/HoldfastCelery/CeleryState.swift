import HoldfastAgents

/// What a worker has told about a task: the JSON of Celery's result backends.
struct CeleryState: Sendable, Hashable {
    /// How the task ended.
    enum End: Sendable, Hashable {
        case succeeded(JSONValue)
        /// The task says that it did nothing, or was never begun.
        case failed(String)
        /// The task has ended, perhaps in the middle of its work, or may still be running.
        case interrupted(String)
    }

    /// Nil while the task waits, runs or is to be tried again.
    var end: End?

    init(bytes: [UInt8]) {
        // Python writes what is not JSON, such as NaN. The status stands before the result.
        if (try? JSONValue(exactly: bytes)) == nil,
            let status = String(decoding: bytes.prefix(200), as: UTF8.self).firstMatch(of: /"status": ?"(\w+)"/)?.1,
            status != "FAILURE", status != "REVOKED"
        {
            end = status == "SUCCESS" ? .succeeded(JSONValue(result: bytes)) : nil
            return
        }
        guard let json = try? JSONValue(bytes: bytes), let status = json["status"]?.string else {
            // There is a state, but in pickle, yaml or msgpack.
            end = .interrupted("its result is not JSON: set result_serializer = 'json' in the workers' configuration")
            return
        }
        switch status {
        case "SUCCESS": end = .succeeded(json["result"] ?? .null)
        case "FAILURE": end = Self.failure(json["result"] ?? .null)
        case "REVOKED":
            // Celery 5.6 records a revocation at once, also for a task that is running and goes on to its end.
            switch Self.message(json["result"] ?? .null) {
            case "expired": end = .failed("the task expired before a worker took it")
            case "terminated": end = .interrupted("the task was terminated while it ran")
            default: end = .interrupted("the task was revoked, perhaps while it ran")
            }
        // PENDING, RECEIVED, STARTED, RETRY, and the states that tasks invent.
        default: end = nil
        }
    }

    private static func failure(_ result: JSONValue) -> End {
        let kind = result["exc_type"]?.string ?? "an exception"
        let message = message(result)
        if kind == "NotRegistered" { return .failed("no task of this name is registered with the worker: \(message)") }
        let text = message.isEmpty ? kind : "\(kind): \(message)"
        // Any other exception may have come after the effect: a time limit, a lost worker, or a mistake in the code.
        return kind == ToolError.refusalName
            ? .failed("the task refused: \(message)") : .interrupted("the task ended with \(text)")
    }

    /// The arguments of a Python exception.
    private static func message(_ result: JSONValue) -> String {
        let arguments = result["exc_message"]?.array ?? result["exc_message"].map { [$0] } ?? []
        return String(arguments.map { $0.string ?? $0.text }.joined(separator: ", ").prefix(4000))
    }
}
