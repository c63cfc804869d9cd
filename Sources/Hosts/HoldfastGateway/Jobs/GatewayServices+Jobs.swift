import HTTPTypes
import HoldfastAgents
import HoldfastJobs
import HoldfastRuntime
import Hummingbird

/// The routes of the job queue.
extension GatewayServices {
    var jobEndpoints: [Endpoint] {
        [
            Endpoint(
                .post, "/v1/jobs", .run, group: "jobs", name: "enqueue_job",
                "Enqueues a job. A repeat with the same Idempotency-Key finds the first one while its record is kept.",
                parameters: [.idempotencyKey], body: .json(Self.newJob),
                answers: [
                    .json(Self.enqueuedSchema, "The job was enqueued.", status: .created),
                    .json(Self.enqueuedSchema, "The same request had enqueued the job before."),
                ], handle: enqueue
            ).applyingLimits,
            Endpoint(
                .get, "/v1/jobs/{job}", .read, group: "jobs", name: "get_job",
                "Shows a job. With `wait` it answers when the job has ended, or when that time has passed.",
                parameters: [.wait], answers: [.json(JobDetails.shape.schema, "The job."), .notModified],
                handle: showJob),
            Endpoint(
                .post, "/v1/jobs/{job}/cancel", .operate, group: "jobs", name: "cancel_job",
                "Cancels a job that waits.",
                answers: [.init(status: .noContent, description: "The job is canceled.")]
            ) { call in
                try await jobs.cancel(JobID(existing: call["job"]))
                return Response(status: .noContent)
            },
            Endpoint(
                .post, "/v1/jobs/{job}/stop", .operate, group: "jobs", name: "stop_job", "Stops a job that runs.",
                answers: [.init(status: .noContent, description: "The worker has been told to stop it.")]
            ) { call in
                try await jobs.stop(JobID(existing: call["job"]))
                return Response(status: .noContent)
            },
            Endpoint(
                .post, "/v1/jobs/{job}/requeue", .operate, group: "jobs", name: "requeue_job",
                "Enqueues a failed job again.",
                answers: [.init(status: .noContent, description: "The job waits in its queue.")]
            ) { call in
                try await jobs.requeue(JobID(existing: call["job"]))
                return Response(status: .noContent)
            },
            Endpoint(
                .get, "/v1/queues", .read, group: "jobs", name: "list_queues", "Lists the queues.",
                answers: [
                    .json(
                        .list("QueueList", "queues", of: JobsOverview.QueueInfo.shape.schema), "The queues, by name.")
                ]
            ) { call in
                let queues: [JobsOverview.QueueInfo] = try await JobsOverview.read(store, keys: keys).queues
                    .filter { call.caller.limits.allows(.queue, $0.name) }
                return Response(json: ["queues": .array(queues.map(JobsOverview.QueueInfo.shape.json))])
            }.applyingLimits,
        ]
    }

    private static let newJob = BodySchema(
        properties: [
            .required("function", .string(length: 1...512, description: "Its name, such as tasks.resize.")),
            .optional("queue", .string(length: 1...128, default: "default")),
            .optional("id", .string(length: 1...256, description: "Chosen by the gateway if missing.")),
            .optional("again", .boolean(description: "Runs the job even if one with this `id` has ended.")),
            .optional("timeoutSeconds", .integer(1...31_536_000, description: "For one execution.", default: 180)),
            .optional("delaySeconds", .integer(0...31_536_000, description: "When the job enters its queue.")),
            .optional("resultSeconds", .integer(0...31_536_000, description: "How long the result is kept.")),
            .optional(
                "webhook", .string(length: 1...2048, description: "A URL that is told when the job has ended.")),
        ],
        free: [
            .init(name: "arguments", kind: .array, description: "Positional arguments."),
            .init(name: "keywords", kind: .object, description: "Named arguments."),
        ])

    private static let enqueuedSchema: JSONValue = .record("EnqueuedJob", ["id": .anyText])

    @Sendable private func enqueue(_ call: Call) async throws -> Response {
        let body = call.body
        let payload = try JobPayload(
            function: body["function"]?.string ?? "", argumentsJSON: (body["arguments"]?.array ?? []).map(\.text),
            keywordsJSON: body["keywords"]?.text)
        var options = JobOptions()
        options.id = try call.chosenID.map { try JobID($0) }
        options.isAgain = body["again"] == true && body["id"] != nil
        options.timeout = body["timeoutSeconds"]?.integer.map { .seconds($0) }
        options.start = body["delaySeconds"]?.integer.map { .after(.seconds($0)) }
        options.resultTTL = body["resultSeconds"]?.integer.map { .span(.seconds($0)) }
        if let url = body["webhook"]?.string {
            options.webhooks = [Webhook(url, on: .finished), Webhook(url, on: .failed)]
        }
        let queue = try Queue(body["queue"]?.string ?? "default", client: store, keys: keys)
        try await check(job: body["id"]?.string, body["function"]?.string ?? "", in: queue.name.text, call.caller)
        let job: NewJob = try await jobGuard.admit(
            NewJob(payload, options: options), to: queue, isIDDerived: body["id"]?.string == nil)
        // The repetition of an id in the body is refused, and that of an idempotency key gets the first answer.
        guard body["id"] == nil, let id = options.id else {
            return enqueued(try await queue.enqueue([job])[0], isNew: true)
        }
        if try await queue.enqueueOnce(job) { return enqueued(id, isNew: true) }
        if let known = try await queue.fetch(id), try known.payload() != payload || known.queue != queue.name {
            throw Refusal(.unprocessableContent, "keyReused", "the idempotency key was used for another job")
        }
        return enqueued(id, isNew: false)
    }

    /// Applies a token's limits to a job that it enqueues or asks for.
    /// - Parameter id: Ids are shared by all queues, so it may be that of a job beyond the limits.
    func check(job id: String?, _ function: String?, in queue: String, _ caller: Caller) async throws {
        if caller.limits.isEmpty { return }
        try caller.check(.queue, queue)
        if let function { try caller.check(.function, function) }
        guard let id, let known = try await Queue(queue, client: store, keys: keys).fetch(JobID(existing: id)) else {
            return
        }
        try caller.check(.queue, known.queue.text)
    }

    private func enqueued(_ id: JobID, isNew: Bool) -> Response {
        Response(
            json: ["id": .string(id.text)], status: isNew ? .created : .ok, headers: [.location: "/v1/jobs/\(id)"])
    }

    @Sendable private func showJob(_ call: Call) async throws -> Response {
        let id = try JobID(existing: call["job"])
        var details = try await jobs.details(of: id)
        if let wait = call.wait {
            let deadline = runtime.now.advanced(by: min(wait, limits.longestWait))
            // Redis announces no end of a job. All these questions share the gateway's connection.
            var pause = Duration.milliseconds(20)
            while !details.job.status.isFinal, runtime.now < deadline {
                try await runtime.sleep(until: min(deadline, runtime.now.advanced(by: pause)))
                pause = min(pause * 2, .seconds(1))
                details = try await jobs.details(of: id)
            }
        }
        return Response(
            json: JobDetails.shape.json(details), polledBy: call.request, isFinal: details.job.status.isFinal)
    }
}
