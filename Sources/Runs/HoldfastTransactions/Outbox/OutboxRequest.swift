import HoldfastAgents
import HoldfastRuntime
import HoldfastWorkflows

/// A start or an event in the outbox of a user's database. It is a request of the bridge, so that the relay of each
/// language can send the rows of the other.
struct OutboxRequest: Sendable {
    let operation: String
    /// The request's fields as JSON.
    let text: String

    init(operation: String, text: String) {
        self.operation = operation
        self.text = text
    }

    /// - Throws: for a request that the store would refuse, while its transaction can still be rolled back.
    init(starting request: RunRequest, id: String, policy: AgentRuns.ThreadPolicy) throws {
        try AgentRuns.check(request, id: id)
        func seconds(_ span: Duration?) -> JSONValue { span.map { .number($0.seconds) } ?? .null }
        func count(_ runs: Int?) -> JSONValue { runs.map { .integer(Int64($0)) } ?? .null }
        let limits: RunLimits = request.limits
        let fields: JSONValue = [
            "run": .string(id), "name": .string(request.agent), "input": .string(request.input),
            "thread": .text(request.thread), "on_busy": .string(policy.rawValue), "delay": seconds(request.delay),
            "context": JSONValue(texts: request.context.values), "labels": JSONValue(texts: request.labels),
            "started_in": request.startedIn?.json ?? .null,
            "limits": [
                "deadline": seconds(limits.deadline), "runs": count(limits.concurrency.runs),
                "per_context": .object(limits.concurrency.perContext.mapValues(count)),
                "rate": limits.rate.map { ["runs": count($0.runs), "per": seconds($0.window)] } ?? .null,
            ],
        ]
        // Whatever these fields cannot carry would be lost without a word. Spans lose only their last digits.
        var carried: RunRequest = try Fields(fields).runRequest()
        carried.limits = limits
        carried.delay = request.delay
        guard carried == request else {
            throw RunError.invalid(
                "a start in a transaction takes only a thread, context values, labels, limits and a delay. Secrets "
                    + "would be stored in the database")
        }
        self.init(operation: "run.start", text: fields.text)
    }

    init(sending name: String, _ data: JSONValue, to run: String, key: String) throws(RunError) {
        try EventRules.check(name, data, limit: RunJournal.largestResult)
        let fields: JSONValue = ["run": .string(run), "name": .string(name), "data": data, "key": .string(key)]
        self.init(operation: "run.send", text: fields.text)
    }

    /// The id of the run that is started, or gets the event.
    var run: String { (try? JSONValue(text: text))?["run"]?.string ?? "" }

    /// - Parameters:
    ///   - age: The time since the row was written, by which a delay gets shorter.
    ///   - hold: The shortest delay of a start.
    /// - Returns: the reason if the store will never take the request.
    /// - Throws: if the store may take it later.
    func send(to runs: AgentRuns, age: Duration, hold: Duration? = nil) async throws -> String? {
        guard let fields = try? Fields(JSONValue(text: text)) else { return "the request is not JSON" }
        do {
            switch operation {
            case "run.start":
                var request: RunRequest = try fields.runRequest()
                request.delay = request.delay.map { max(.zero, $0 - age) }
                if let hold { request.delay = max(request.delay ?? .zero, hold) }
                _ = try await runs.start(request, id: try fields.text("run"), policy: try fields.threadPolicy())
            case "run.send":
                try await runs.send(
                    try fields.text("name"), fields["data"] ?? .null, to: try fields.text("run"),
                    key: try fields.optionalText("key"))
            default: return "an outbox has no operation \(operation)"
            }
            return nil
        } catch {
            let lasting: [BridgeError.Code] = [.invalid, .notFound, .otherRequest, .threadBusy, .wrongState]
            guard lasting.contains(BridgeError(error).code) else { throw error }
            return "\(error)"
        }
    }
}
