public import HoldfastJobs
public import HoldfastLocks
public import HoldfastRedis
import HoldfastRuntime
import HoldfastValues
import Tracing

/// Durable runs of agents.
///
/// A run survives its process. Every answer of the model and every call is recorded in a journal on the store, and any
/// worker that serves ``queue`` can continue where another one ended. Start runs here and execute them with
/// ``serve(in:observe:agent:)``. Every process that reaches the store can watch, answer, cancel and resume them.
///
///     let runs = AgentRuns(client)
///     var handlers = HandlerRegistry()
///     runs.serve(in: &handlers) { request in request.agent == "clerk" ? clerk : nil }
///     let run = try await runs.start("clerk", "Refund order 7.", id: "refund-7")
///     // … a Worker with these handlers, here or elsewhere …
///     let ended = try await runs.wait(for: run.id, patience: .seconds(60))
///
/// This is a value and owns nothing. Create the client with `JobScripts.all`.
public struct AgentRuns: Sendable {
    /// The queue whose workers execute runs.
    public var queue = QueueName.agents
    /// How long an ended run is kept. Until you set it, conversations stay, and other runs have 30 days or the age of
    /// the store's archive.
    public var retention = AgentRuns.usualRetention {
        // The store tells a retention that nobody has set by its length.
        didSet { if retention == Self.usualRetention { retention = .span(.seconds(retention.wholeSeconds + 1)) } }
    }
    package static let usualRetention: Retention = .span(.seconds(30 * 86_400))
    /// The most ended runs of each status that are kept. The oldest are deleted first. Nil sets no limit beside
    /// ``retention``. On a cluster each partition keeps so many.
    public var mostKept: Int?
    /// The limits that workers apply to the runs of each agent or workflow that sets none of its own.
    package var workerRetention: RunRetention = RunRetention()
    /// Guards against effects that the store has forgotten, where workers have lock nodes. Nil switches it off.
    public var witness: EffectWitness? = EffectWitness()
    /// The lock nodes for the ``SharedNames`` of tools and steps. Nil means those of the witness, or else those of the
    /// worker's `HandlerRegistry`.
    public var locks: LockCluster?
    /// The tools of workflows whose undos these workers execute for an operator. An agent's tools need not be here.
    public var undoableTools: [any Tool] = []
    package var processes: ProcessWatch = .live
    package var store: PartitionedRunStore

    package var keys: RQKeys { store.keys }
    public var client: RedisClient { store.client }

    package init(store: PartitionedRunStore) { self.store = store }

    /// What happens when a run starts in a thread that has an active run.
    public enum ThreadPolicy: String, Sendable, Hashable, CaseIterable {
        /// The new run is refused.
        case reject
        /// The new run begins after the active run and those that already wait.
        case queue
        /// The active run and those that wait are cancelled, and the new run continues their conversation.
        case interrupt
        /// The active run and those that wait are cancelled, and the thread does not remember them.
        case replace
    }

    public struct Started: Sendable, Hashable {
        public let id: String
        /// False when the same request had already started this run, which may have ended since.
        public let isNew: Bool
    }

    /// Starts a run. The same request under the same id starts it only once, even after its end.
    ///
    /// - Parameters:
    ///   - agent: The name under which the workers know the agent.
    ///   - id: 1 to 200 bytes. Nil chooses a random id.
    ///   - thread: The conversation that the run continues, 1 to 200 bytes.
    ///   - policy: What happens if the thread has an active run.
    ///   - settings: What the workers need to create the agent, beside its name.
    /// - Throws: ``RunError``: `otherRequest`, `threadBusy`, `invalid`, `store`.
    @discardableResult
    public func start(
        _ agent: String, _ input: String, id: String? = nil, thread: String? = nil, policy: ThreadPolicy = .reject,
        settings: JSONValue = .null, by: String = ""
    ) async throws(RunError) -> Started {
        let request = RunRequest(agent: agent, input: input, settings: settings, thread: thread)
        return try await start(request, id: id, policy: policy, by: by)
    }

    /// Starts a run, like ``start(_:_:id:thread:policy:settings:by:)``.
    ///
    /// - Parameter webhook: A URL that is told when the run ends, and when it or a run that it has started needs a
    ///   person. Workers with a `WebhookDelivery` send these requests.
    @discardableResult
    public func start(
        _ request: RunRequest, id: String? = nil, policy: ThreadPolicy = .reject, by: String = "",
        webhook: String? = nil
    ) async throws(RunError) -> Started {
        if let webhook {
            do { try Webhook(webhook, on: .finished).validate() } catch { throw .invalid(error.message) }
        }
        if let recorder = ClientCall.recorder {
            let content: JSONValue = ["input": request.comparedInput, "thread": .string(request.thread ?? "")]
            let shown: [String: JSONValue] = ["name": .string(request.agent), "run": id.map(JSONValue.string) ?? .null]
            let result: JSONValue = try await recorder.record("run.start", shown, content: content) { key in
                let started = try await start(request, id: id ?? key, policy: policy, by: by, webhook: webhook)
                return ["run": .string(started.id), "new": .bool(started.isNew || id == nil)]
            }
            return Started(id: result["run"]?.string ?? "", isNew: result["new"] == true)
        }
        let begun: Begun = try await start(request, id: id, policy, by: by, as: "", webhook: webhook)
        return Started(id: begun.id, isNew: begun.isNew)
    }

    /// A fork starts only if its original has not changed since it was read, and a worker may be executing that.
    private static let triesOfFork = 50

    /// - Parameter execution: That of an ``Attachment`` which takes the run at once. Empty leaves it to the workers.
    package func start(
        _ request: RunRequest, id: String?, _ policy: ThreadPolicy, by: String, as execution: String,
        webhook: String? = nil
    ) async throws(RunError) -> Begun {
        try Self.check(request, id: id ?? "-")
        do { try await client.recordLayout() } catch { throw .store(error) }
        let required: RedisClient? = try await store.requiredPartition(for: request)
        let isDrawn: Bool = id == nil
        func create(_ id: String, in partition: RedisClient, _ token: String) async throws(RunError) -> Begun {
            var triesLeft = Self.triesOfFork
            while true {
                triesLeft -= 1
                let begun = try await self.create(
                    request, in: store.part(in: partition), id: id, policy, by: by, as: execution, webhook: webhook,
                    reservation: token, isDrawn: isDrawn, mayRetry: triesLeft > 0)
                if let begun { return begun }
                try? await client.runtime.sleep(for: .milliseconds(100))
            }
        }
        guard let id else {
            let partition: RedisClient = if let required { required } else { await client.availablePartition() }
            return try await create(client.id(in: partition) { client.runtime.randomHex(bytes: 8) }, in: partition, "")
        }
        let partition: RedisClient = required ?? client.partition(hashing: id)
        // The id of a call's run derives from that of its parent, which is unique. So the parent needs no other shard.
        guard client.isPartitioned, request.inherited == nil else { return try await create(id, in: partition, "") }
        var holder: RedisClient?
        do throws(RunError) {
            let outcome: IDReservation.Outcome<Begun> = try await IDReservation(
                .run, ids: [id], keys: store.keys, store: client
            ).create(in: partition, wrap: RunError.store, redis: { $0.redis?.outcome == .notSent ? nil : $0.redis }) {
                token throws(RunError) in
                // No partition has the run now, so if there is one, its row is written.
                holder = try await store.archiving(id)?.client
                guard holder == nil else { throw .otherRequest(run: id) }
                return try await create(id, in: partition, token)
            }
            switch outcome {
            case .created(let started): return started
            case .taken(let records): holder = records[0].partition
            }
        } catch { if holder == nil { throw error } }
        // That partition says whether it is the same request. Without a reservation it cannot create a run.
        return try await create(id, in: holder ?? partition, "none")
    }

    /// Starts a run in one partition.
    /// - Parameter reservation: The token of an `IDReservation`, or empty if the id needs none.
    /// - Returns: nil if the caller should try a fork again.
    private func create(
        _ request: RunRequest, in store: RunStore, id: String, _ policy: ThreadPolicy, by: String, as execution: String,
        webhook: String?, reservation: String, isDrawn: Bool, mayRetry: Bool
    ) async throws(RunError) -> Begun? {
        var request: RunRequest = request
        if request.startedBy == nil, !by.isEmpty { request.startedBy = by }
        request.startedIn = request.startedIn ?? StartingCall.current
        if request.parent == nil { ReportedStarts.current?.add(id) }
        let cancellation = RunEvent.cancelled(reason: "the run \(id) replaces it", by: by)
        let sent: Instant = client.runtime.now
        let digest: String = RunNames.digest(request.identity.text)
        let trace: [UInt8] = request.startTrace(of: id)
        let isOfCall = request.inherited != nil
        let localKey = try await store.cipher.localKey(for: request.context.secrets)
        let prepared = try await takeover(by: id, request, in: store)
        request = prepared?.request ?? request
        let deadline = request.limits.deadline.map { $0 + (request.delay ?? .zero) }
        let reply = try await store.write(RunScripts.create) { sealer in
            RunScripts.Create.arguments {
                switch $0 {
                case .id: RedisArgument(id)
                case .agent: RedisArgument(request.agent)
                case .digest: RedisArgument(digest)
                case .stem: RedisArgument(RunNames.stem(of: id))
                case .execution: RedisArgument(execution)
                case .home: RedisArgument(queue.text)
                case .keep: RedisArgument(retention.wholeSeconds)
                case .name: RedisArgument(request.thread ?? "")
                case .policy: RedisArgument(policy.rawValue)
                case .parent: RedisArgument(request.parent ?? "")
                case .trace: RedisArgument(trace)
                case .webhook: RedisArgument(webhook ?? "")
                case .secrets: sealer.secrets(request.context.secrets, local: localKey)
                case .isOfCall: isOfCall ? 1 : 0
                case .firstEntry: sealer.entry(.created(request), of: id)
                case .cancellation: sealer.entry(cancellation, of: id)
                case .reservation: RedisArgument(reservation)
                case .idOrigin: isDrawn ? "drawn" : request.isUnnamed ? "generated" : "chosen"
                case .keepsID: !isDrawn && request.hasCallersID ? 1 : 0
                case .eventKeys: RedisArgument(request.eventKeys.joined(separator: " "))
                case .takeover: prepared?.argument(for: id, sealer) ?? ""
                case .deadline: deadline.map { RedisArgument($0.seconds) } ?? ""
                }
            } + sealer.attachments(request.attachments, of: id)
        } answering: { kind, archived in
            guard kind == .run, archived.name == id else { return nil }
            if archived.fields[RunField.digest.rawValue]?.text != digest { return .array([.status("other")]) }
            return .array([.status("exists")])
        }
        switch (reply.array?.first?.text, reply.array?.last?.text) {
        case ("taken", _):
            var begun: Begun = Begun(id: id, isNew: true, execution: execution)
            begun.attachment = try Attachment(reply.array ?? [], run: id, execution: execution, sent: sent, in: store)
            return begun
        case ("created", let replaced):
            if reply.array?.count == 2 { Audit.record(.cancel, run: replaced, by: by, ["replaced_by": id]) }
            await store.noteChangeForIndex()
            return Begun(id: id, isNew: true, execution: execution)
        case ("exists", _):
            // Credentials expire, so the same request may bring newer ones.
            try await store.renew(request.context.secrets, of: id)
            return Begun(id: id, isNew: false, execution: execution)
        case ("busy", let active?): throw .threadBusy(thread: request.thread ?? "", run: active)
        case ("orphan", _): throw .wrongState("the run \(request.parent ?? "") is ending, and starts no other run")
        case ("limit", _): throw .wrongState("the limit of runs that this task may start is reached")
        case ("changed", _):
            if case .refusal(_, let reason, let isFinal)? = prepared, isFinal || !mayRetry { throw .wrongState(reason) }
            if mayRetry { return nil }
            throw .wrongState("the run \(request.originals.last ?? "") keeps changing: fork it when it waits")
        case ("used", _):
            throw .wrongState(
                "a run whose record has gone had the id \(id), so a new one could repeat its effects: choose another "
                    + "id, or free this one with 'holdfast agent forget-ids \(id.shellWord)'")
        case ("other", _): throw .otherRequest(run: id)
        default: throw .damaged("the store gave an unknown reply")
        }
    }

    package static func check(_ request: RunRequest, id: String) throws(RunError) {
        for (name, text) in [
            ("run's id", id), ("thread's name", request.thread ?? "-"), ("agent's name", request.agent),
        ]
        where !(1...RunNames.longestID).contains(text.utf8.count) {
            throw .invalid("the \(name) must have 1 to \(RunNames.longestID) bytes, not \(text.utf8.count)")
        }
        try InternalWork.check(request)
        try request.context.check()
        try request.limits.check()
        if let delay = request.delay, !(.zero...RunLimits.longestSpan).contains(delay) {
            throw .invalid("the delay of a run must be 0 to \(RunLimits.longestSpan), not \(delay)")
        }
        guard request.attachments.reduce(0, { $0 + $1.bytes.count }) <= [ModelAttachment].requestBytes else {
            throw .invalid(
                "the attachments of an input have at most \([ModelAttachment].requestBytes >> 20) MiB together")
        }
    }
}

extension Retention {
    package var wholeSeconds: Int64 {
        switch self {
        case .forever: -1
        case .span(let span): max(0, (span.nanoseconds + 999_999_999) / 1_000_000_000)
        }
    }
}

extension RunRequest {
    /// Begins the trace of a run, or continues the trace of the caller.
    /// - Returns: the trace context that the run's jobs store. Empty if neither this process nor the caller traces.
    fileprivate func startTrace(of run: String) -> [UInt8] {
        let tracer: any Tracer = InstrumentationSystem.tracer
        if tracer is NoOpTracer { return trace?.encoded ?? [] }
        let span: any Span = tracer.startAnySpan(
            "start_agent \(agent)", context: trace?.context(tracer) ?? .current ?? .topLevel, ofKind: .producer)
        defer { span.end() }
        span.attributes["gen_ai.agent.name"] = agent
        span.attributes["holdfast.run.id"] = run
        return ServiceContext.withValue(span.context) { TraceCarrier.current(tracer)?.encoded } ?? []
    }
}
