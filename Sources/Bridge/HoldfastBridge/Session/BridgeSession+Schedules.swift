import HoldfastAgents
import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime
import HoldfastWorkflows

/// Runs that start regularly.
extension BridgeSession {
    func schedule(_ fields: Fields) async throws -> JSONValue {
        let times: CronSchedule = try CronSchedule(
            try fields.text("cron"), zone: try fields.optionalText("zone") ?? "UTC")
        try await servers.runs().schedule(
            try fields.text("schedule"), times, try fields.runRequest(), policy: try fields.threadPolicy())
        return .null
    }

    func pauseSchedule(_ fields: Fields) async throws -> JSONValue {
        let (name, runs): (String, AgentRuns) = (try fields.text("schedule"), try await servers.runs())
        if fields.flag("paused") { try await runs.pause(schedule: name) } else { try await runs.resume(schedule: name) }
        return .null
    }

    func triggerSchedule(_ fields: Fields) async throws -> JSONValue {
        .string(
            try await servers.runs().trigger(
                schedule: try fields.text("schedule"), id: try fields.optionalText("run"), by: person))
    }

    func backfill(_ fields: Fields) async throws -> JSONValue {
        guard let since = try fields.time("since") else { throw BridgeError(.invalid, "a backfill needs since") }
        let runs: AgentRuns = try await servers.runs()
        let until: WallTime = try fields.time("until") ?? runs.client.runtime.wallTime
        return .texts(
            try await runs.backfill(schedule: try fields.text("schedule"), from: since, until: until, by: person))
    }

    func schedules() async throws -> JSONValue { .array(try await servers.runs().schedules().map(\.report)) }
}

extension RunSchedule {
    fileprivate var report: JSONValue {
        [
            "schedule": .string(name), "cron": .string(schedule.description), "zone": .string(schedule.zone),
            "name": .string(request.agent), "input": .string(request.input), "thread": .text(request.thread),
            "due": due.map { .number($0.seconds) } ?? .null, "paused": .bool(isPaused),
        ]
    }
}
