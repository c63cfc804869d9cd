import HoldfastAgents
import HoldfastJobs
import HoldfastLocks
import HoldfastRuntime
import HoldfastWorkflows
import Synchronization

// The protocol of starting and serving:
//
// With `repetitions`, the reply to `hello` names the requests of which the code of a workflow must make steps, each
// with the effect of its step.
//
// `run.start` needs `name` and `input`. It also takes the id in `run`, `thread`, `on_busy`, `context`, `secrets`,
// `labels`, `delay`, `limits`, `budget` with `tokens` and `cost`, `trace`, `settings`, `kind` and `checkpoints`. If
// the client has made the id up and its user has not chosen it, give `run.execute` the flag `unnamed`. The
// conversation's next run can then cancel this one if it is abandoned.
//
// `limits` has `runs`, `per_context`, `deadline`, and a `rate` with `runs` and `per`. `trace` holds headers such as
// `traceparent`, and comes back in `execute` and, if the engine exports spans, in `attempt`. `settings` is any text,
// which the event `execute` returns beside the `context` and a schedule's `due`. Holdfast ignores these fields when it
// decides whether a second request with the same id is the same request.
//
// An `attempt` with an effect has an `origin`, with digests of its `cause` and its `arguments`, a further idempotency
// key if a `request` has caused it, whether a person has `cleared` it, and the `receipts` from the `type` of earlier
// answers. `execute` returns the `parameters` in the `kind` of the code that has written the input. `end` takes a
// `cleanup_error`.
//
// `kind` describes the code: its `framework`, its `module`, the modules it was `moved_from`, and a `revision` of your
// choice. Code of another framework or module does not get the run. `execute` returns the `revision` with which the
// run began, or 0, its ``ReplayRules`` in `replay_rules`, and for a fork its `original_thread`. The flag `page` says
// that a message of a web page starts the run. `thread.make_way` cancels only such a run, and only while all its
// questions ask for a permission.
//
// `serve` makes the client a worker for the names in `workflows`:
//
//   → {"id": 3, "op": "serve", "workflows": ["buy"], "limits": {"buy": {"runs": 50}}, "reports": true}
//   ← {"id": 3, "event": "serving", "worker": "…"}
//
// `limits` and `kinds` have an entry for each name, and `checkpoints` lists the names whose code keeps checkpoints.
// The other fields are `concurrency`, `lease`, `grace`, `independent`, `keeps`, `keep_in_memory`, `only_unfit`,
// `metrics_port` and `metrics_host`. With `reports`, the request gets these events:
//
// - `serving` with `worker`, and `metrics` with `url`, when the worker starts;
// - `ended` with `run`, `name`, `status`, `reason` and `unused`, when a run ends;
// - `trouble` with a `message` to log.
//
// If the code of a run sends a request that waits, or a `run.execute` for a child, put the number of the code's
// execution into the field `slot`. The worker then takes another run in that execution's place during the wait.
//
// Inspections:
//
// With `inspected` in `hello`, the client answers two questions that only it can answer:
//
// - `ping`, on `serve`. Answer: the message `pong` with that `id`. Meaning: The client's event loop runs. After 5 s
//   without a `pong`, the request gets the event `frozen`, and the worker takes no runs until one comes. A `pong`
//   counts the functions that outlast their attempts: `blocked` for those in a slot, and `abandoned` for the others.
// - `stalled`, with `execution`, `inquiry` and `seconds`. Answer: the message `stuck` with that `execution` and
//   `inquiry`, or none. Meaning: A replay lacks a recorded step. `stuck` says that all branches of the code wait for
//   steps, so the run fails as changed.
//
// Without `inspected`, a replay that gets no further for 10 s fails as changed.

/// The client as a worker.
extension BridgeSession {
    /// Takes the runs of the client's workflows, and starts scheduled runs, until the client stops that.
    func serve(_ request: OpenRequest) async throws -> JSONValue {
        let (fields, runs): (Fields, AgentRuns) = (request.fields, try await servers.witnessedRuns())
        var configuration: WorkerConfiguration = WorkerConfiguration()
        configuration.concurrency = Int(try fields.optionalInteger("concurrency") ?? 4)
        configuration.lease = try fields.span("lease") ?? configuration.lease
        configuration.grace = try fields.span("grace") ?? configuration.grace
        // Somebody may be reading the stream of a run whose process has died.
        configuration.maintenanceInterval = .milliseconds(500)
        configuration.logsEvents = !fields.flag("reports")
        // The client executes the steps, so it must lock the file that the event `serving` names.
        configuration.provesDeath = fields.flag("locks_liveness")
        let queue = try fields.flag("only_unfit") ? runs.queueForUnfitRuns() : runs.queue
        let worker: Worker = try Worker(
            queues: [queue], client: runs.client, handlers: try handlers(for: request, runs, in: queue),
            configuration: configuration, keys: runs.keys
        ) { [self] in report($0, to: request) }
        let port: Int64? = try fields.optionalInteger("metrics_port")
        let host: String = try fields.optionalText("metrics_host") ?? "127.0.0.1"
        guard (0...65_535).contains(port ?? 0) else { throw BridgeError(.invalid, "metrics_port must be 0 to 65535") }
        if fields.flag("reports") {
            ServerWaits.listen(as: request.id) { [self] in report("trouble", ["message": .string($0)], to: request) }
        }
        defer { ServerWaits.listen(as: request.id, nil) }
        request.hold(for: configuration.lease)
        let client: ClientWorker = ClientWorker(worker, slots: configuration.concurrency, runtime)
        request.worker = client
        defer { request.worker = nil }
        try await withThrowingTaskGroup(of: Void.self) { [runtime] group in
            group.addTask {
                await request.stopped()
                worker.shutdown()
            }
            group.addTask {
                repeat { _ = try? await runs.adoptOrphans() } while (try? await runtime.sleep(for: .seconds(2))) != nil
            }
            if case let tools = try fields.texts("tools"), !tools.isEmpty {
                group.addTask {
                    repeat {
                        try? await runs.effects.declare(tools: tools)
                    } while (try? await runtime.sleep(for: Effects.declarationInterval)) != nil
                }
            }
            group.addTask {
                var scheduler: CronScheduler = CronScheduler(client: runs.client, keys: runs.keys)
                scheduler.logsEvents = false
                try? await scheduler.run()
            }
            if peer.isInspected.load(ordering: .relaxed) {
                group.addTask { [peer] in await client.watchEventLoop { peer.tell($0, to: request.id) } }
            }
            defer { group.cancelAll() }
            guard let port else { return try await worker.run() }
            try await servers.monitor(worker, runs, host, Int(port)) { [self] url in
                report("metrics", ["url": .string(url)], to: request)
            }
        }
        return .null
    }

    /// Frees the slot of the execution that a request names in `slot`, until the returned task is cancelled.
    func lendSlot(for fields: Fields) -> OwnedTask? {
        guard let execution = fields["slot"]?.integer else { return nil }
        return executions.request(of: execution).flatMap(request)?.worker?.lendSlot(of: execution) { [executions] in
            await executions.vacateSuspectPlace(of: execution)
        }
    }

    func reportOutbox(_ fields: Fields) async throws -> JSONValue {
        let now: WallTime = runtime.wallTime
        let report: OutboxReport = OutboxReport(
            name: try fields.text("outbox"), waiting: Int(try fields.integer("waiting")),
            failed: Int(try fields.integer("failed")),
            oldest: try fields.span("oldest").map { now.advanced(by: .zero - $0) },
            time: now, isOfRelay: fields.flag("relays"))
        try await servers.runs().record(report)
        return .null
    }

    private func handlers(for request: OpenRequest, _ runs: AgentRuns, in queue: QueueName) throws -> HandlerRegistry {
        let fields: Fields = request.fields
        let skipping: Set<String> = Set(try fields.texts("checkpoints"))
        var served: [String: (code: RemoteCode, limits: RunLimits)] = [:]
        for name in try fields.texts("workflows") {
            let code: RemoteCode = try RemoteCode(fields["kinds"]?[name], keepsCheckpoints: skipping.contains(name))
            served[name] = (code, try Fields(fields["limits"]?[name] ?? [:]).limits())
        }
        let ended: @Sendable (String, String, RunEnd) -> Void = { [self] run, name, end in
            let facts: [String: JSONValue] = [
                "run": .string(run), "name": .string(name), "status": .string(end.status.rawValue),
                "unused": .array(end.unused.map { .string($0) }),
                "reason": .string(end.reason),
            ]
            report("ended", facts, to: request)
        }
        let warn: @Sendable (String) -> Void = { [self] in report("trouble", ["message": .string($0)], to: request) }
        let performer: AgentRuns.Performers = { [self, served] wanted in
            guard let own = served[wanted.agent] else { return nil }
            var code: RunProgram = program(for: request, own.code, runs)
            code.limits = own.limits
            return .program(code)
        }
        var handlers: HandlerRegistry = HandlerRegistry()
        runs.serve(
            in: &handlers, names: Set(served.keys), isComplete: true,
            keeps: fields.flag("keeps") && queue == runs.queue,
            stay: try fields.span("keep_in_memory"), workerQueue: queue, ended: ended,
            warn: fields.flag("reports") ? warn : nil, hasCodeDied: { request.isAbandoned }, performer: performer)
        return handlers
    }

    private func report(_ event: WorkerEvent, to request: OpenRequest) {
        let trouble: String
        switch event {
        case .started(let name):
            let file: JSONValue = .text(request.worker?.worker.livenessPath)
            return report("serving", ["worker": .string(name), "liveness": file], to: request)
        case .troubled(let error), .outcomeDropped(_, let error): trouble = "\(error)"
        case .failed(let job, let reason, _): trouble = "the job \(job.jobID) has failed: \(reason)"
        case .leaseLost(let job): trouble = "this worker has lost the lease of the job \(job.jobID)"
        case .recovered(let job): trouble = "the job \(job.jobID) had lost its worker, and is \(job.action.rawValue)"
        default: return
        }
        report("trouble", ["message": .string(trouble)], to: request)
    }

    private func report(_ event: String, _ facts: [String: JSONValue], to request: OpenRequest) {
        if request.fields.flag("reports") { peer.tell(event, to: request.id, facts) }
    }
}
