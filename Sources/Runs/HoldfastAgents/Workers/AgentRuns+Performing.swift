import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime
import Synchronization

extension AgentRuns {
    /// Starts a run, and executes it in this process until it is over or waits for a person. If the same request has
    /// started the run before, continues that run.
    ///
    /// The run survives the end of this process. Then ``resume(_:observe:agent:)`` can continue it, or a worker that
    /// serves ``queue``.
    ///
    /// - Parameters:
    ///   - observe: Called at every step of the run. It must not block.
    ///   - agent: Finds the agent, see ``Directory``.
    /// - Returns: the state of the run.
    /// - Throws: ``RunError``, also `wrongState` while another process executes the run; `CancellationError`.
    public func run(
        _ request: RunRequest, id: String? = nil, policy: ThreadPolicy = .reject, by: String = "",
        observe: @escaping @Sendable (AgentEvent) -> Void = { _ in }, agent: @escaping Directory
    ) async throws -> RunInfo {
        try await perform(try await begin(request, id: id, policy: policy, by: by), observe: observe, agent: agent)
    }

    /// Continues a run in this process until it is over or waits for a person.
    ///
    /// - Throws: the same as ``run(_:id:policy:by:observe:agent:)``.
    public func resume(
        _ run: String, observe: @escaping @Sendable (AgentEvent) -> Void = { _ in }, agent: @escaping Directory
    ) async throws -> RunInfo {
        try await perform(Begun(id: run, isNew: false, execution: newExecution()), observe: observe, agent: agent)
    }

    /// Starts a run and takes it, so that no other process gets it while this process lives.
    package func begin(
        _ request: RunRequest, id: String?, policy: ThreadPolicy, by: String
    ) async throws(RunError) -> Begun {
        var id = id
        if id == nil { id = try await ClientCall.recorder?.key(for: request.agent, content: request.comparedInput) }
        do {
            var begun: Begun = try await start(request, id: id, policy, by: by, as: newExecution())
            begun.timeLimit = request.limits.deadline.map { $0 + (request.delay ?? .zero) }
            return begun
        } catch {
            guard case .threadBusy(_, let active) = error else { throw error }
            let hasEnded = try await ClientCall.unrecorded { () async throws(RunError) in
                try await awaitEnd(ofBlocking: active)
            }
            guard hasEnded else { throw error }
            return try await begin(request, id: id, policy: policy, by: by)
        }
    }

    /// The run that the call with this idempotency key has started, for this process to execute.
    package func child(ofCall key: String) -> Begun {
        Begun(id: ToolContext.childID(ofCall: key), isNew: false, execution: newExecution())
    }

    package func perform(
        _ begun: Begun, observe: @escaping @Sendable (AgentEvent) -> Void = { _ in }, agent: @escaping Directory
    ) async throws -> RunInfo {
        try await perform(begun, observe: observe, performer: Self.performers(agent))
    }

    /// Continues a run that need not be one of an agent, like ``resume(_:observe:agent:)``.
    package func resume(
        _ run: String, observe: @escaping @Sendable (AgentEvent) -> Void, performer: @escaping Performers
    ) async throws -> RunInfo {
        try await perform(
            Begun(id: run, isNew: false, execution: newExecution()), observe: observe, performer: performer)
    }

    package func perform(
        _ begun: Begun, observe: @escaping @Sendable (AgentEvent) -> Void, performer: @escaping Performers
    ) async throws -> RunInfo {
        do {
            return try await ClientCall.unrecorded {
                try await standing(try await execute(begun, observe: observe, performer: performer))
            }
        } catch {
            throw (error as? Misfit).map { RunError.invalid($0.description) } ?? error
        }
    }

    /// Executes a run and those that continue it, until one is over for good or waits for a person.
    /// - Returns: the id of that run.
    @discardableResult
    package func execute(
        _ first: Begun, observe: @escaping @Sendable (AgentEvent) -> Void, performer: @escaping Performers
    ) async throws -> String {
        var begun: Begun = first
        while true {
            let end: RunEnd? = try await executeOne(begun, observe: observe, performer: performer)
            if let end, end.successor == nil { return begun.id }
            let newest: String = try await latest(of: first.id)
            if newest == begun.id { return newest }
            // A worker may be the first to take the new run. The caller then waits for that worker.
            (begun.id, begun.attachment, begun.busyPatience) = (newest, nil, nil)
        }
    }

    /// Returns when the run is over or waits for a person.
    /// - Returns: its end, if this process has written that.
    private func executeOne(
        _ begun: Begun, observe: @escaping @Sendable (AgentEvent) -> Void, performer: @escaping Performers
    ) async throws -> RunEnd? {
        let written: Mutex<RunEnd?> = Mutex(nil)
        var service: Service = Service(runs: self, directory: performer, observe: { _, event in observe(event) })
        (service.outage, service.pauses) = (.zero, begun.pauses)
        service.ended = { _, _, end in
            written.withLock { $0 = end }
            if end.successor == nil { begun.ended(end) }
        }
        service.kept = begun.keeps ? KeptExecutions(lane: "", runtime: client.runtime) : nil
        do { try await activate(begun, service) } catch {
            await leave(begun.id, service)
            throw error
        }
        await leave(begun.id, service)
        return written.withLock { $0 }
    }

    /// - Returns: whether this process had kept an execution.
    @discardableResult
    private func leave(_ run: String, _ service: Service) async -> Bool {
        guard await service.kept?.releaseAll() == true else { return false }
        // After a failure here, the workers get the run a second later.
        try? await client.runtime.shielded { try await store.holding(run).forgetKeeper(of: run) }
        return true
    }

    /// Takes the run whenever it can go on.
    private func activate(_ begun: Begun, _ service: Service) async throws {
        var next: Attachment? = begun.attachment
        if next == nil { next = try await attach(begun, as: begun.execution, busyPatience: begun.busyPatience) }
        while let attachment = next {
            let exit: RunExit = try await work(on: attachment, service, isStopping: begun.isStopping)
            if case .over = exit { return }
            if begun.isStopping() || Task.isCancelled { throw CancellationError() }
            if exit == .waiting { try await checkLockNodes(for: begun.id) }
            let observer: OwnedTask? = exit == .waiting ? begun.whileWaiting() : nil
            defer { observer?.cancel() }
            while exit == .waiting, try await !awaitWake(of: begun.id, unless: begun.isStopping) {
                // While the code unwinds, the late result of a step may answer the question.
                guard await leave(begun.id, service) else { return }
            }
            // A worker may be the first to take a run that has waited. The caller then waits for that worker.
            next = try await attach(
                begun, as: newExecution(), busyPatience: exit == .waiting ? nil : begun.busyPatience)
        }
    }

    /// Waits until this process can take a run.
    /// - Returns: nil if the run is over.
    private func attach(_ begun: Begun, as execution: String, busyPatience: Duration?) async throws -> Attachment? {
        let (run, runtime): (String, any Runtime) = (begun.id, client.runtime)
        let (store, start): (RunStore, Instant) = (try await store.holding(run), runtime.now)
        var leaseLeft: Duration?
        var stalledSince: Instant?
        while true {
            guard let record = try await store.record(of: run) else { throw Self.notFound(run) }
            if record.status.isOver { return nil }
            switch try await store.attach(run, as: execution, isRunning: record.status == .running) {
            case .success(let attachment): return attachment
            case .failure(.over): continue
            case .failure(.pending):
                if let limit = begun.timeLimit, record.created.advanced(by: limit) <= runtime.wallTime {
                    _ = try await store.cancel(run, reason: RunStore.lateReason, by: "")
                }
                let stalled: String? = try await awaitTurn(in: record.thread ?? "", of: store)
                stalledSince = stalled == nil ? nil : stalledSince ?? runtime.now
                if let stalled, let patience = begun.patience, let stalledSince,
                    stalledSince.duration(to: runtime.now) > patience + .seconds(1)
                {
                    throw RunError.threadBusy(thread: record.thread ?? "", run: stalled)
                }
            case .failure(.tooEarly): try await runtime.sleep(for: .milliseconds(500))
            case .failure(.busy(let worker, let left)):
                let waited: Duration = start.duration(to: runtime.now)
                // Only a worker that is alive renews its lease. After a crash it expires.
                if let before = leaseLeft, left > before, let busyPatience, waited >= busyPatience {
                    throw RunError.wrongState(
                        "the worker \(worker) executes the run \(run) now: 'holdfast agent watch' shows its steps")
                }
                leaseLeft = left
                // Most runs are short, so the first looks are close together.
                try await runtime.sleep(for: min(left, waited / 4, .seconds(1)) + .milliseconds(10))
            }
        }
    }

    func newExecution() -> String { client.runtime.randomHex(bytes: 16) }

    private func standing(_ run: String) async throws(RunError) -> RunInfo {
        guard let info = try await info(run) else { throw Self.notFound(run) }
        return info
    }

    /// Executes a run until it is over or waits, or until this process stops or has lost it.
    func work(
        on attachment: Attachment, _ service: Service, isStopping: @escaping @Sendable () -> Bool = { false }
    ) async throws -> RunExit {
        let activation: RunJournal.Activation = attachment.activation
        let owner: LeaseHolder = LeaseHolder(name: activation.execution, activation: activation, isStopping: isStopping)
        do {
            return try await attachment.hold {
                var opening: (record: RunRecord, entries: [RunEntry])? = attachment.opening
                while true {
                    do {
                        return try await service.execute(attachment.run, in: attachment.store, owner, opening.take())
                    } catch let error as RetryLater {
                        try await client.runtime.sleep(for: error.pause)
                    }
                }
            }
        } catch {
            await attachment.handBack()
            guard error is HandBack || error is CancellationError else { throw error }
            return .interrupted
        }
    }
}
