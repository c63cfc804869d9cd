import HTTPTypes
import HoldfastAgents
import HoldfastRuntime
import Hummingbird

/// The routes that start, show and control runs.
extension GatewayServices {
    var runEndpoints: [Endpoint] {
        [
            Endpoint(
                .post, "/v1/runs", .run, group: "runs", name: "start_run",
                "Starts a run of an agent. The same request with the same Idempotency-Key or id starts it only once.",
                parameters: [.idempotencyKey],
                body: .json(
                    BodySchema(
                        properties: [
                            .required(
                                "agent",
                                .string(length: 1...200, description: "One of /v1/agents, or a name that workers know.")
                            ),
                            .required("input", .string()),
                            .optional("id", .string(length: 1...200, description: "Chosen by the gateway if missing.")),
                            .optional(
                                "thread",
                                .string(
                                    length: 1...200,
                                    description:
                                        "The conversation to continue. A token that does not reach all runs has "
                                        + "threads of its own.")),
                            .optional(
                                "policy",
                                .choice(
                                    AgentRuns.ThreadPolicy.allCases.map(\.rawValue),
                                    description:
                                        "What happens if the thread has an active run. Default: what the agent "
                                        + "says, or reject.")),
                            .optional(
                                "webhook",
                                .string(
                                    length: 1...2048,
                                    description: "A URL that is told when the run ends, and when it needs a person.")),
                            .optional(
                                "attachments",
                                .array(of: .string(description: "A picture or a PDF, in Base64."), count: 0...100)),
                        ],
                        free: [
                            .init(name: "labels", kind: .object, description: "Texts by name, to find the run."),
                            .context, .secrets,
                        ])
                ),
                answers: [
                    .json(Self.startedSchema, "The run was started.", status: .created),
                    .json(Self.startedSchema, "The same request had started the run before."),
                ], handle: startRun
            ).applyingLimits,
            Endpoint(
                .get, "/v1/runs/{run}", .read, group: "runs", name: "get_run",
                "Shows a run. With `wait` it answers when the run is over, or when that time has passed.",
                parameters: [.wait], answers: [.json(ListedRun.shape.schema, "The run."), .notModified], handle: show
            ).showingOwnRuns,
            Endpoint(
                .delete, "/v1/runs/{run}", .operate, group: "runs", name: "delete_run",
                "Deletes a run that is over, and its journal.",
                answers: [.init(status: .noContent, description: "The run is gone.")]
            ) { call in
                try await runs.delete(call["run"])
                return Response(status: .noContent)
            },
            Endpoint(
                .post, "/v1/runs/{run}/continue", .run, group: "runs", name: "continue_run",
                "Resumes a run that failed, was cancelled or reached a limit. No ended call is repeated.",
                answers: [.init(status: .noContent, description: "The run waits for a worker.")]
            ) { call in
                try await runs.reopen(call["run"], by: call.caller.name)
                return Response(status: .noContent)
            },
            Endpoint(
                .post, "/v1/runs/{run}/messages", .run, group: "runs", name: "send_message",
                "Sends a message to a run that is not over.",
                body: .json(BodySchema(properties: [.required("text", .string(length: 1...1_000_000))])),
                answers: [.init(status: .noContent, description: "The model gets it with its next request.")]
            ) { call in
                try await runs.say(call.body["text"]?.string ?? "", to: call["run"], by: call.caller.name)
                return Response(status: .noContent)
            },
            Endpoint(
                .post, "/v1/runs/{run}/cancel", .run, group: "runs", name: "cancel_run", "Asks a run to end.",
                body: .json(BodySchema(properties: [.optional("reason", .string(length: 0...1000, default: ""))])),
                answers: [
                    .json(
                        .record("Cancellation", ["active": .anyFlag]), "`active` is false if the run had already ended."
                    )
                ]
            ) { call in
                let isActive = try await runs.cancel(
                    call["run"], reason: call.body["reason"]?.string ?? "", by: call.caller.name)
                return Response(json: ["active": .bool(isActive)])
            },
            Endpoint(
                .post, "/v1/runs/{run}/fork", .run, group: "runs", name: "fork_run",
                "Starts a new run from the first turns of this one. Effects of these turns are not repeated.",
                parameters: [.idempotencyKey],
                body: .json(
                    BodySchema(
                        properties: [
                            .required(
                                "turns", .integer(0...100_000, description: "How many answers of the model to copy.")),
                            .optional("text", .string(description: "A message to the model after these turns.")),
                            .optional("id", .string(length: 1...200)),
                        ], free: [.secrets])),
                answers: [
                    .json(Self.startedSchema, "The run was started.", status: .created),
                    .json(Self.startedSchema, "The same request had started the run before."),
                ]
            ) { call in
                let turns = Int(call.body["turns"]?.integer ?? 0)
                let fork = try await runs.fork(call["run"], at: turns, saying: call.body["text"]?.string)
                var copy: RunRequest = fork.request
                copy.context.secrets.merge(try call.texts("secrets")) { $1 }
                // A copy is a new run, so the gateway must offer its agent.
                _ = try await request(copy.agent, "", context: copy.context, for: call.caller)
                try await check(runID: call.body["id"]?.string)
                return started(try await start(copy, id: try call.chosenID, for: call.caller))
            },
        ]
    }

    private static let startedSchema: JSONValue = .record("StartedRun", ["id": .anyText])

    @Sendable private func startRun(_ call: Call) async throws -> Response {
        var (request, policy) = try await request(
            call.body["agent"]?.string ?? "", call.body["input"]?.string ?? "", thread: call.body["thread"]?.string,
            context: RunContext(try call.texts("context"), secrets: try call.texts("secrets")), for: call.caller)
        request.labels = try call.texts("labels")
        request.attachments = try (call.body["attachments"]?.array ?? []).map {
            try ModelAttachment(base64: $0.string ?? "")
        }
        try RunLabels.check(request.labels)
        try await check(runID: call.body["id"]?.string)
        let wanted = call.body["policy"]?.string.flatMap(AgentRuns.ThreadPolicy.init(rawValue:))
        return started(
            try await start(
                request, id: try call.chosenID, policy: wanted ?? policy, webhook: call.body["webhook"]?.string,
                for: call.caller))
    }

    /// A run that has taken the id of another run's child, or that of another token's idempotency key, would keep
    /// that run from starting.
    func check(runID id: String?) async throws {
        guard let id else { return }
        var isReserved: Bool = RunNames.isDerived(id: id)
        if !isReserved, let parent = AgentRuns.run(ofCall: id) { isReserved = try await runs.info(parent) != nil }
        if isReserved {
            throw Refusal(.forbidden, "internal", "Holdfast gives ids like \(id) to its own runs: choose another id")
        }
    }

    private func started(_ run: AgentRuns.Started) -> Response {
        Response(
            json: ["id": .string(run.id)], status: run.isNew ? .created : .ok,
            headers: [.location: "/v1/runs/\(run.id.pathPart)"])
    }

    @Sendable private func show(_ call: Call) async throws -> Response {
        let run = call["run"]
        guard var found = try await runs.listed([run]).first else { throw noRun(run) }
        if let wait = call.wait, !found.info.status.isOver {
            let reader = feed.reader(of: run)
            let deadline = runtime.now.advanced(by: min(wait, limits.longestWait))
            repeat {
                _ = await reader.next(atMost: runtime.now.duration(to: deadline))
                try Task.checkCancellation()
            } while !reader.isOver(after: .max) && runtime.now < deadline
            guard let news = try await runs.listed([run]).first else { throw noRun(run) }
            found = news
        }
        var end: RunEnd?
        if found.info.status.isOver, case .finished(let last)? = try await runs.newest(of: run, limit: 1).last?.event {
            end = last
        }
        let json = ListedRun.shape.json((found, end, call.isBrief))
        return Response(json: json, polledBy: call.request, isFinal: found.info.status.isOver)
    }

    func noRun(_ run: String) -> Refusal {
        Refusal(.notFound, "not-found", "there is no run \(run): it was never started, has expired or was deleted")
    }
}

extension BodySchema.Free {
    static let context: Self = Self(
        name: "context", kind: .object,
        description: "Texts by name for the run's tools. The model does not see them. A token that is tied to a "
            + "context adds its values, and may not send other ones under these names.")
    static let secrets: Self = Self(
        name: "secrets", kind: .object, description: "Texts of the context that are not recorded, such as credentials.")
}

extension Call {
    /// A member of the body that has texts by name. Whole numbers count as texts.
    func texts(_ member: String) throws(Refusal) -> [String: String] {
        var texts: [String: String] = [:]
        for (name, value) in body[member]?.object ?? [:] {
            guard let text = value.string ?? value.integer?.description else {
                throw Refusal(.unprocessableContent, "invalid", "body.\(member).\(name.prefix(64)): must be a string")
            }
            texts[name] = text
        }
        return texts
    }
}
