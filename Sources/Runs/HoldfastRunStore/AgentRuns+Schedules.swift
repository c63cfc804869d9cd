public import HoldfastJobs
public import HoldfastRuntime

/// A run that is started regularly.
public struct RunSchedule: Sendable, Hashable {
    public let name: String
    public let schedule: CronSchedule
    public let request: RunRequest
    /// Nil means never again.
    public let due: WallTime?
}

/// A schedule is a cron entry whose job starts a run. The run has the id of that job, so each time starts one run.
extension AgentRuns {
    package static let startFunction: String = "holdfast.agent.start"

    /// Starts a run of an agent or a workflow at each time of a schedule, while a `CronScheduler` runs. It replaces the
    /// schedule with this name.
    ///
    /// - Parameter policy: What happens if the request's thread has an active run. `reject` skips the time.
    /// - Throws: ``RunError/invalid(_:)``, also for a request with secrets or attachments; `JobsError`.
    public func schedule(
        _ name: String, _ schedule: CronSchedule, _ request: RunRequest, policy: ThreadPolicy = .reject
    ) async throws {
        guard request.context.secrets.isEmpty, request.attachments.isEmpty else {
            throw RunError.invalid("a schedule cannot hold secrets or attachments: give the workers a variable instead")
        }
        try Self.check(request, id: name)
        if let entry = try await cron.definition(of: name), RunSchedule(entry) == nil {
            throw RunError.invalid("the cron entry \(name) enqueues another job: choose another name")
        }
        let call: JSONValue = ["request": request.json, "policy": .string(policy.rawValue)]
        let job: NewJob = NewJob(
            try JobPayload(function: Self.startFunction, argumentsJSON: [], keywordsJSON: call.text),
            options: JobOptions(resultTTL: .span(.zero), description: "starts a run of \(request.agent)"))
        try await cron.define(try CronEntry(name, schedule, queue: queue, job))
    }

    /// All schedules of runs, by name.
    public func schedules() async throws(JobsError) -> [RunSchedule] {
        try await cron.entries().compactMap(RunSchedule.init)
    }

    /// Removes a schedule. Its runs stay.
    /// - Returns: whether there was one.
    @discardableResult
    public func unschedule(_ name: String) async throws(JobsError) -> Bool {
        guard try await request(ofSchedule: name) != nil else { return false }
        return try await cron.remove(name)
    }

    /// Nil if no schedule of runs has this name.
    package func request(ofSchedule name: String) async throws(JobsError) -> RunRequest? {
        try await cron.definition(of: name).flatMap(RunSchedule.init)?.request
    }

    private var cron: CronTable { CronTable(client: client, keys: store.keys) }

    /// The handler of ``startFunction``.
    package func startScheduled(_ json: JSONValue, policy: ThreadPolicy, _ context: JobContext) async throws {
        guard let request = RunSchedule.request(json) else { throw PermanentFailure("the job has no request") }
        do { try await start(request, id: context.jobID.text, policy: policy, by: "a schedule") } catch {
            if case .store = error { throw RetryLater(after: .seconds(1), maximum: .max, error.description) }
            guard case .threadBusy = error else { throw error }
        }
    }
}

extension RunSchedule {
    /// Nil for an entry that enqueues another job.
    fileprivate init?(_ entry: StoredCronEntry) {
        guard let payload = try? JSONValue(text: entry.payload), payload[0]?.string == AgentRuns.startFunction,
            let request = payload[3]?["request"].flatMap(Self.request)
        else { return nil }
        self.init(name: entry.name, schedule: entry.schedule, request: request, due: entry.due)
    }

    fileprivate static func request(_ json: JSONValue) -> RunRequest? {
        guard case .created(let request)? = try? RunEvent(kind: "created", json: json) else {
            return nil
        }
        return request
    }
}
