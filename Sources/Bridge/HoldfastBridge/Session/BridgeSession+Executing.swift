import HoldfastAgents
import HoldfastRedis
import HoldfastWorkflows
import Synchronization

/// Runs whose code the client executes.
extension BridgeSession {
    /// Starts a run or takes it up, and has the client execute it until it is over or needs a person.
    func execute(_ request: OpenRequest) async throws -> JSONValue {
        let (fields, runs): (Fields, AgentRuns) = (request.fields, try await servers.witnessedRuns())
        let wanted: RunRequest = try fields.runRequest()
        let patience: Duration? = try fields.span("patience")
        let remote: RemoteCode = try RemoteCode(fields["kind"], keepsCheckpoints: fields.flag("checkpoints"))
        let limits: RunLimits = wanted.limits.completed(by: try Fields(fields["declared_limits"] ?? [:]).limits())
        try limits.check()
        var begun: AgentRuns.Begun
        if let call = try fields.optionalText("child") {
            begun = runs.child(ofCall: call)
        } else {
            begun = try await runs.begin(
                wanted, id: try fields.optionalText("run"), policy: try fields.threadPolicy(), by: person)
        }
        begun.timeLimit = limits.deadline.map { $0 + (wanted.delay ?? .zero) }
        peer.observe(.accepted(run: begun.id))
        let end: Mutex<RunEnd?> = Mutex(nil)
        (begun.patience, begun.busyPatience, begun.pauses) = (patience, patience ?? .zero, false)
        begun.keeps = fields.flag("keeps")
        begun.isStopping = { request.isStopped }
        begun.whileWaiting = { [self] in lendSlot(for: fields) }
        begun.ended = { given in end.withLock { $0 = given } }
        if fields.flag("reopen"), !begun.isNew, try await runs.info(runs.latest(of: begun.id))?.status == .failed {
            try await runs.reactivate(begun.id, by: person)
        }
        let performer: AgentRuns.Performers = { [self] _ in
            request.hold(for: AgentRuns.attachedLease)
            var code: RunProgram = program(for: request, remote, runs)
            code.limits = limits
            code.budget = wanted.budget
            return .program(code)
        }
        let run: String
        do {
            run = try await runs.execute(begun, observe: { _ in }, performer: performer)
        } catch RunError.wrongState(let sentence) {
            throw BridgeError(.runBusy, sentence)
        } catch let misfit as Misfit {
            guard fields["child"] != nil, let parent = misfit.parent else { throw RunError.invalid("\(misfit)") }
            // The code of the parent has called that of the child, so only other code can go on with either.
            executions.leave(parent, because: "its child \(begun.id) cannot go on: \(misfit)")
            return try await describe(begun.id)
        }
        guard let end = end.withLock({ $0 }) else { return try await describe(run) }
        return .object(Self.report(run, name: wanted.agent, thread: wanted.thread, end.status, end))
    }

    /// Has the client execute its code against a stored or an exported journal.
    /// - Returns: why the code would stop the run, or null.
    func replay(_ request: OpenRequest) async throws -> JSONValue {
        let run: String = try request.fields.text("run")
        let code: RemoteCode = try RemoteCode(request.fields["kind"], keepsCheckpoints: false)
        func check(_ entries: [RunEntry], _ runs: AgentRuns) async throws -> JSONValue {
            .text(try await runs.replay(run, entries, with: program(for: request, code, runs)))
        }
        guard let exported = try request.fields["entries"]?.array?.map(RunEntry.init(exported:)) else {
            let runs: AgentRuns = try await servers.runs()
            return try await check(try await runs.wholeEntries(of: run), runs)
        }
        // A replay sends no command, so an exported journal needs no servers.
        let nowhere: RedisClient = RedisClient(RedisConfiguration(address: .unix(path: "/dev/null")))
        await nowhere.close()
        return try await check(exported, AgentRuns(nowhere))
    }

    func program(for request: OpenRequest, _ code: RemoteCode, _ runs: AgentRuns) -> RunProgram {
        let mode: RemoteExecution.Mode = RemoteExecution.Mode(
            keepsCheckpoints: code.kind.form == .checkpointed, isIndependent: request.fields.flag("independent"),
            cleansUp: code.kind.cleansUp, isAbortedAtStop: code.kind.form == .checkpointed && code.kind.framework != nil
        )
        let execution: RemoteExecution = RemoteExecution(for: request.id, mode, StepContext(peer: peer, runs: runs))
        var program: RunProgram = RunProgram { [executions, executor, peer] driver, wanted in
            let run = driver.run
            peer.observe(.entered(run: run))
            defer { peer.observe(.left(run: run)) }
            // A worker calls its handlers on the global pool, from where each message would need another thread.
            return await withTaskExecutorPreference(executor) {
                await execution.run(&driver, wanted, number: executions.add(execution))
            }
        }
        (program.kind, program.executor) = (code.kind, executor)
        program.formerModules = code.formerModules
        program.findUndo = { await execution.findUndo(of: $0, $1) }
        program.left = { [executions] in executions.remove(execution) }
        return program
    }
}
