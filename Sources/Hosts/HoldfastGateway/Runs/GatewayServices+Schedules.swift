import HTTPTypes
import HoldfastAgents
import HoldfastJobs
import HoldfastRuntime
import Hummingbird

/// The routes of runs that start on a schedule.
extension GatewayServices {
    var scheduleEndpoints: [Endpoint] {
        [
            Endpoint(
                .get, "/v1/schedules", .read, group: "runs", name: "list_schedules", "Lists the schedules of runs.",
                answers: [
                    .json(.list("ScheduleList", "schedules", of: RunSchedule.shape.schema), "The schedules, by name.")
                ]
            ) { _ in Response(json: ["schedules": .array(try await runs.schedules().map(RunSchedule.shape.json))]) },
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
            change("pause", "Stops a schedule until it is resumed.") { try await runs.pause(schedule: $0) },
            change("resume", "Lets a paused schedule go on from its next time.") {
                try await runs.resume(schedule: $0)
            },
            Endpoint(
                .post, "/v1/schedules/{schedule}/runs", .operate, group: "runs", name: "start_scheduled_runs",
                "Starts a run of a schedule now. With `since`, it starts the missing runs of the times from then on.",
                parameters: [.idempotencyKey],
                body: .json(
                    BodySchema(properties: [
                        .optional("since", .string(length: 1...40, description: "A day or a time (RFC 3339).")),
                        .optional("until", .string(length: 1...40, description: "Before this one; now by default.")),
                    ])),
                answers: [.json(.list("ScheduledRuns", "runs", of: ["type": "string"]), "The ids of the runs.")]
            ) { call in
                let ids: [String] = try await start(
                    schedule: call["schedule"], id: try call.chosenID, for: call.caller
                ) { call.body[$0]?.string }
                return Response(json: ["runs": .texts(ids)])
            },
        ]
    }

    private func change(
        _ verb: String, _ summary: String, _ action: @escaping @Sendable (String) async throws -> Void
    ) -> Endpoint {
        Endpoint(
            .post, "/v1/schedules/{schedule}/\(verb)", .operate, group: "runs", name: "\(verb)_schedule", summary,
            answers: [.init(status: .noContent, description: "It is done.")]
        ) { call in
            try await check(schedule: call["schedule"], call.caller)
            try await action(call["schedule"])
            return Response(status: .noContent)
        }
    }

    /// Triggers a schedule, or backfills it.
    /// - Parameter member: Reads `since` and `until`.
    func start(schedule name: String, id: String?, for caller: Caller, member: (String) -> String?) async throws
        -> [String]
    {
        try await check(schedule: name, caller)
        let span: RunFilter = try RunFilter { ["since", "until"].contains($0) ? member($0) : nil }
        if let since = span.since {
            return try await runs.backfill(
                schedule: name, from: since, until: span.until ?? runtime.wallTime, by: caller.name)
        }
        guard span.until == nil else { throw Refusal(.badRequest, "invalid", "until: needs since") }
        return [try await runs.trigger(schedule: name, id: id, by: caller.name)]
    }

    /// A token that reaches only its own runs changes only its own schedules. Tokens with limits do not get here.
    func check(schedule name: String, _ caller: Caller) async throws {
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
    fileprivate static let shape = AnswerShape<Self>(
        "Schedule",
        required: [
            .init("name", \.name), .init("cron", \.schedule.description), .init("zone", \.schedule.zone),
            .init("agent", \.request.agent), .init("input", \.request.input),
            .init("context", \.request.context.values, schema: .anyObject),
        ], optional: [.init("thread", \.request.thread), .init("due", \.due), .init("paused", \.isPaused)])
}
