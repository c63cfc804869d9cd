import HTTPTypes
import HoldfastAgents
import HoldfastJobs
import Hummingbird

/// The routes of runs that start on a schedule.
extension GatewayServices {
    var scheduleEndpoints: [Endpoint] {
        [
            Endpoint(
                .get, "/v1/schedules", .read, group: "runs", name: "list_schedules", "Lists the schedules of runs.",
                answers: [.json(.list("ScheduleList", "schedules", of: RunSchedule.schema), "The schedules, by name.")]
            ) { _ in Response(json: ["schedules": .array(try await runs.schedules().map(\.json))]) },
            Endpoint(
                .put, "/v1/schedules/{schedule}", .operate, group: "runs", name: "put_schedule",
                "Starts a run at each time of a schedule, while `holdfast cron run` runs.",
                body: .json(
                    BodySchema(
                        properties: [
                            .required(
                                "cron", .string(length: 1...200, description: "Crontab's five fields, or @daily.")),
                            .optional("zone", .string(length: 1...100, default: "UTC")),
                            .required("agent", .string(length: 1...200)), .required("input", .string()),
                            .optional("thread", .string(length: 1...200)),
                        ], free: [.context])),
                answers: [.init(status: .noContent, description: "The schedule is set.")], handle: putSchedule),
            Endpoint(
                .delete, "/v1/schedules/{schedule}", .operate, group: "runs", name: "delete_schedule",
                "Removes a schedule. Its runs stay.",
                answers: [.init(status: .noContent, description: "The schedule is gone.")]
            ) { call in
                try await check(schedule: call["schedule"], call.caller)
                guard try await runs.unschedule(call["schedule"]) else {
                    throw Refusal(.notFound, "not-found", "there is no schedule \(call["schedule"].prefix(200))")
                }
                return Response(status: .noContent)
            },
        ]
    }

    /// A token that reaches only its own runs changes only its own schedules. Tokens with limits do not get here.
    private func check(schedule name: String, _ caller: Caller) async throws {
        if caller.reach.isEverything { return }
        if let scheduled = try await runs.request(ofSchedule: name), scheduled.startedBy != caller.name {
            throw Refusal(missing: .read, of: caller)
        }
    }

    @Sendable private func putSchedule(_ call: Call) async throws -> Response {
        try await check(schedule: call["schedule"], call.caller)
        let times: CronSchedule = try CronSchedule(
            call.body["cron"]?.string ?? "", zone: call.body["zone"]?.string ?? "UTC")
        var (request, policy) = try await request(
            call.body["agent"]?.string ?? "", call.body["input"]?.string ?? "", thread: call.body["thread"]?.string,
            context: RunContext(try call.texts("context")), for: call.caller)
        // Workers find an agent file by its name, so each run uses the file as it is then.
        if request.settings["agent_file"] != nil { request.settings = .null }
        request.startedBy = call.caller.name
        try await runs.schedule(call["schedule"], times, request, policy: policy)
        return Response(status: .noContent)
    }
}

extension RunSchedule {
    fileprivate var json: JSONValue {
        .members([
            "name": .string(name), "cron": .string(schedule.description), "zone": .string(schedule.zone),
            "agent": .string(request.agent), "input": .string(request.input), "thread": JSONValue(request.thread),
            "context": .object(request.context.values.mapValues { .string($0) }), "due": JSONValue(due),
        ])
    }

    fileprivate static let schema: JSONValue = [
        "title": "Schedule", "type": "object", "required": ["name", "cron", "zone", "agent", "input", "context"],
        "properties": [
            "name": ["type": "string"], "cron": ["type": "string"], "zone": ["type": "string"],
            "agent": ["type": "string"], "input": ["type": "string"], "thread": ["type": "string"],
            "context": ["type": "object"], "due": ["type": "string", "format": "date-time"],
        ],
    ]
}
