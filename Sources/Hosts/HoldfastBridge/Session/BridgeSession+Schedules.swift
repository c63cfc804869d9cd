import HoldfastAgents
import HoldfastJobs
import HoldfastRuntime

/// Runs that start regularly.
extension BridgeSession {
    func schedule(_ fields: Fields) async throws -> JSONValue {
        let times: CronSchedule = try CronSchedule(
            try fields.text("cron"), zone: try fields.optionalText("zone") ?? "UTC")
        try await servers.runs().schedule(
            try fields.text("schedule"), times, try fields.runRequest(), policy: try fields.threadPolicy())
        return .null
    }

    func schedules() async throws -> JSONValue { .array(try await servers.runs().schedules().map(\.report)) }
}

extension RunSchedule {
    fileprivate var report: JSONValue {
        [
            "schedule": .string(name), "cron": .string(schedule.description), "zone": .string(schedule.zone),
            "name": .string(request.agent), "input": .string(request.input), "thread": .text(request.thread),
            "due": due.map { .number($0.seconds) } ?? .null,
        ]
    }
}
