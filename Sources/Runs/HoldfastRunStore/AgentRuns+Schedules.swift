import HoldfastCrypto
public import HoldfastJobs
import HoldfastRedis
public import HoldfastRuntime

/// A run that is started regularly.
public struct RunSchedule: Sendable, Hashable {
    public let name: String
    public let schedule: CronSchedule
    public let request: RunRequest
    /// Nil means never again, or not while it is paused.
    public let due: WallTime?
    public let isPaused: Bool
    /// When a time last started a run. Nil means never.
    public let lastStarted: WallTime?
    let policy: AgentRuns.ThreadPolicy

    fileprivate func request(due: WallTime) -> RunRequest {
        var request: RunRequest = request
        request.due = due
        return request
    }
}

/// A schedule is a cron entry whose job starts a run. The run has the id of that job, so each time starts one run.
extension AgentRuns {
    package static let startFunction: String = "holdfast.agent.start"
    private static let mostBackfilled: Int = 1000

    /// Starts a run of an agent or a workflow at each time of a schedule, while a `CronScheduler` runs. It replaces the
    /// schedule with this name.
    ///
    /// - Parameter policy: What happens if the request's thread has an active run. `reject` skips the time.
    /// - Throws: ``RunError/invalid(_:)``, also for a request with secrets or attachments; `JobsError`.
    public func schedule(
        _ name: String, _ schedule: CronSchedule, _ request: RunRequest, policy: ThreadPolicy = .reject
    ) async throws {
        if let recorder = ClientCall.recorder {
            return try await recorder.recordAct("schedule.set", ["name": .string(name)]) {
                try await self.schedule(name, schedule, request, policy: policy)
            }
        }
        guard request.context.secrets.isEmpty, request.attachments.isEmpty else {
            throw RunError.invalid("a schedule cannot hold secrets or attachments: give the workers a variable instead")
        }
        try Self.check(request, id: name)
        if let entry = try await cron.definition(of: name), entry.storedRequest == nil {
            throw RunError.invalid("the cron entry \(name) enqueues another job: choose another name")
        }
        let stored: JSONValue = try await store.first.cipher.recordKeys().schedule(request.json)
        let call: JSONValue = ["request": stored, "policy": .string(policy.rawValue)]
        let job: NewJob = NewJob(
            try JobPayload(function: Self.startFunction, argumentsJSON: [], keywordsJSON: call.text),
            options: JobOptions(resultTTL: .span(.zero), description: "starts a run of \(request.agent)"))
        try await cron.define(try CronEntry(name, schedule, queue: queue, job))
    }

    /// All schedules of runs, by name.
    public func schedules() async throws(JobsError) -> [RunSchedule] {
        try await cron.entries().map(schedule(in:)).compactMap(\.self)
    }

    /// Removes a schedule. Its runs stay.
    /// - Returns: whether there was one.
    @discardableResult
    public func unschedule(_ name: String) async throws(JobsError) -> Bool {
        if let recorder = ClientCall.recorder {
            return try await recorder.recordForJobs("schedule.remove", ["name": .string(name)]) { _, _ in
                try await unschedule(name)
            }
        }
        guard try await cron.definition(of: name)?.storedRequest != nil else { return false }
        return try await cron.remove(name)
    }

    /// Stops a schedule until ``resume(schedule:)``, also if it is set again meanwhile.
    /// - Throws: ``RunError/notFound(_:)``, `JobsError`.
    public func pause(schedule name: String) async throws { try await setPaused(true, name) }

    /// Lets a paused schedule go on from its next time. ``backfill(schedule:from:until:by:)`` makes up for the others.
    /// - Throws: ``RunError/notFound(_:)``, `JobsError`.
    public func resume(schedule name: String) async throws { try await setPaused(false, name) }

    private func setPaused(_ isPaused: Bool, _ name: String) async throws {
        if let recorder = ClientCall.recorder {
            return try await recorder.recordAct("schedule.pause", ["name": .string(name), "paused": .bool(isPaused)]) {
                try await setPaused(isPaused, name)
            }
        }
        let entry = try await schedule(name).name
        if isPaused { try await cron.pause(entry) } else { try await cron.resume(entry) }
    }

    /// Starts a run of a schedule now, also while that is paused.
    /// - Parameter id: The id of the run, with which a repeated call starts no second one.
    /// - Returns: that id.
    /// - Throws: ``RunError``, also `notFound` and `threadBusy`; `JobsError`.
    @discardableResult
    public func trigger(schedule name: String, id: String? = nil, by: String = "") async throws -> String {
        if let recorder = ClientCall.recorder {
            return try await recorder.record("schedule.trigger", ["name": .string(name)]) { key in
                try await trigger(schedule: name, id: id ?? key, by: by)
            }
        }
        let found: RunSchedule = try await schedule(name)
        return try await start(found.request(due: client.runtime.wallTime), id: id, policy: found.policy, by: by).id
    }

    /// Starts the run of each time of a schedule from `start` on and before `end`, unless that run is still stored.
    /// In a thread, these runs wait for their turns.
    ///
    /// - Returns: the ids of the runs of all these times.
    /// - Throws: ``RunError``: `invalid` for times to come, or for more than 1,000; `notFound`; `JobsError`.
    @discardableResult
    public func backfill(
        schedule name: String, from start: WallTime, until end: WallTime, by: String = ""
    ) async throws -> [String] {
        if let recorder = ClientCall.recorder {
            return try await recorder.record("schedule.backfill", ["name": .string(name)]) { _ in
                try await backfill(schedule: name, from: start, until: end, by: by)
            }
        }
        let found: RunSchedule = try await schedule(name)
        guard start <= end else { throw RunError.invalid("the end of a backfill lies before its start") }
        let times: [WallTime] = Array(
            sequence(first: start.advanced(by: .microseconds(-1)), next: found.schedule.next).dropFirst()
                .prefix(Self.mostBackfilled + 1).prefix { $0 < end })
        guard times.count <= Self.mostBackfilled, times.allSatisfy({ $0 <= client.runtime.wallTime }) else {
            throw RunError.invalid(
                "a backfill takes at most \(Self.mostBackfilled) times, and none that is still to come")
        }
        var ids: [String] = []
        for time in times {
            ids.append("\(name)-\(time.microseconds / 1_000_000)")
            do throws(RunError) {
                try await self.start(found.request(due: time), id: ids.last, policy: .queue, by: by)
            } catch {
                // The schedule had another request at that time.
                guard case .otherRequest = error else { throw error }
            }
        }
        return ids
    }

    private func schedule(_ name: String) async throws -> RunSchedule {
        if let entry = try await cron.definition(of: name), let found = try schedule(in: entry) { return found }
        throw RunError.notFound("there is no schedule \(name.excerpt)")
    }

    /// Nil if no schedule of runs has this name.
    package func request(ofSchedule name: String) async throws(JobsError) -> RunRequest? {
        guard let entry = try await cron.definition(of: name) else { return nil }
        return try schedule(in: entry)?.request
    }

    private var cron: CronTable { CronTable(client: client, keys: store.keys) }

    /// The handler of ``startFunction``.
    package func startScheduled(_ json: JSONValue, policy: ThreadPolicy, _ context: JobContext) async throws {
        do throws(RunError) {
            guard var request = try scheduledRequest(json) else { throw .damaged("the job has no request") }
            request.due = context.jobID.text.split(separator: "-").last.flatMap { UInt32($0) }
                .map { WallTime(microseconds: Int64($0) * 1_000_000) }
            try await start(request, id: context.jobID.text, policy: policy, by: "a schedule")
        } catch {
            if case .damaged(let reason) = error { throw PermanentFailure(reason) }
            if case .store = error { throw RetryLater(after: .seconds(1), maximum: .max, error.description) }
            guard case .threadBusy = error else { throw error }
        }
    }

    /// Nil for an entry that enqueues another job.
    private func schedule(in entry: StoredCronEntry) throws(JobsError) -> RunSchedule? {
        do throws(RunError) {
            guard let stored = entry.storedRequest, let request = try scheduledRequest(stored) else { return nil }
            let policy: String = (try? JSONValue(text: entry.payload))?[3]?["policy"]?.string ?? ""
            return RunSchedule(
                name: entry.name, schedule: entry.schedule, request: request, due: entry.due, isPaused: entry.isPaused,
                lastStarted: entry.lastEnqueued, policy: ThreadPolicy(rawValue: policy) ?? .reject)
        } catch { throw JobsError(.unreadable, "the schedule \(entry.name): \(error)") }
    }

    private func scheduledRequest(_ stored: JSONValue) throws(RunError) -> RunRequest? {
        var json: JSONValue = stored
        if let sealed = stored["sealed"]?.string {
            let clear: [UInt8] = try store.first.cipher.open(Array(sealed.utf8), for: .schedule, as: .text)
            json = (try? JSONValue(bytes: clear)) ?? .null
        }
        guard case .created(let request)? = try? RunEvent(kind: "created", json: json) else { return nil }
        return request
    }
}

extension StoredCronEntry {
    /// Nil for an entry that enqueues another job.
    fileprivate var storedRequest: JSONValue? {
        guard let call = try? JSONValue(text: payload), call[0]?.string == AgentRuns.startFunction else { return nil }
        return call[3]?["request"]
    }
}
