package import HoldfastAgents
import HoldfastJobs

/// When an agent starts by itself.
struct ScheduleDescription: Codable, Sendable, Hashable {
    var cron: String
    var zone: String?
    var input: String
    var thread: String?
    var context: [String: String]?

    func times() throws -> CronSchedule { try CronSchedule(cron, zone: zone ?? "UTC") }
}

extension AgentCatalogue {
    /// Makes the schedules in the store agree with those of these files.
    package func publishSchedules(to runs: AgentRuns) async throws {
        for agent in agents {
            let name: String = "agent-file-\(agent.name)"
            guard let schedule = agent.schedule else {
                try await runs.unschedule(name)
                continue
            }
            // Without settings, each run uses the file as it is then.
            var request: RunRequest = RunRequest(agent: agent.name, input: schedule.input, thread: schedule.thread)
            request.context = RunContext(schedule.context ?? [:])
            try await runs.schedule(name, try schedule.times(), request, policy: agent.threadPolicy)
        }
    }
}
