import HoldfastJobs
import HoldfastAgents
import HoldfastProcess
package import HoldfastRuntime
import HoldfastWorkflows
import Synchronization

/// Serves one program in another language, in the protocol of docs/reference/bridge.md.
///
/// The leases that the session holds belong to that program: they end when it ends, and when it is paused for as long
/// as they last.
package final class BridgeSession: Sendable {
    /// What the kernel says of the client's process.
    package enum ClientState: Sendable {
        case running, paused, ended
    }

    private static let mostRequests: Int = 10_000
    private static let watchInterval: Duration = .milliseconds(200)

    let servers: BridgeServers
    let runtime: any Runtime
    let peer: Peer
    let executions: RemoteExecutions = RemoteExecutions()
    /// Stands in the journal for what the client decides.
    let person: String
    let executor: any TaskExecutor
    private let release: String
    private let requests: Mutex<[Int64: OpenRequest]> = Mutex([:])

    /// - Parameter executor: That of the servers' connections. A request then needs no other thread.
    package init(
        servers: BridgeServers, release: String, person: String, executor: any TaskExecutor, runtime: any Runtime,
        observe: @escaping @Sendable (BridgeActivity) -> Void = { _ in }
    ) {
        peer = Peer(observe: observe)
        self.executor = executor
        (self.servers, self.release, self.person, self.runtime) = (servers, release, person, runtime)
    }

    /// Serves until the input or the client ends, and then gives up all locks and runs.
    /// - Throws: ``BridgeError`` for input that is not of the protocol.
    package func run(
        read: @escaping @Sendable () async -> [UInt8]?, write: @escaping @Sendable ([UInt8]) -> Void,
        client: @escaping @Sendable () -> ClientState
    ) async throws {
        let failure: (any Error)? = await withTaskGroup(of: (any Error)?.self) { group in
            group.addTask(executorPreference: executor) {
                do { try await self.receive(read) } catch { return error }
                return nil
            }
            group.addTask(executorPreference: executor) {
                await self.peer.run(write)
                return nil
            }
            group.addTask {
                await self.watch(client)
                return nil
            }
            group.addTask {
                await self.servers.keepArchiving(self.runtime)
                return nil
            }
            defer { group.cancelAll() }
            return await group.next() ?? nil
        }
        try await runtime.shielded {
            let open: [OpenRequest] = self.requests.withLock { Array($0.values) }
            for request in open { request.abandon() }
            for request in open { await request.end() }
            await self.peer.letGoOfAll()
            await self.servers.close()
        }
        if let failure { throw failure }
    }

    func request(_ id: Int64) -> OpenRequest? { requests.withLock { $0[id] } }

    private func receive(_ read: () async -> [UInt8]?) async throws {
        var splitter: LineSplitter = LineSplitter(limit: Fields.longestMessage)
        while let bytes = await read() {
            do {
                for line in try splitter.feed(bytes) { try dispatch(Fields(try JSONValue(bytes: line))) }
            } catch {
                throw BridgeError(.invalid, "the client has sent something that is no message: \(error)")
            }
        }
    }

    /// Handles at once what must keep its order, and starts a task for everything else.
    private func dispatch(_ message: Fields) throws(BridgeError) {
        let operation: String = try message.text("op")
        switch operation {
        case "answer": peer.answered(message)
        case "steps": try executions.ask(message, peer)
        case "turn": try executions.report(message)
        case "callback": try executions.reportAnswer(message)
        case "emit": try emit(message)
        case "void": try executions.output(of: message)?.void(try message.text("part"))
        case "cleanup": try executions.cleanUp(message, peer)
        case "stuck": try executions.noteStuck(message)
        case "pong": try request(message.integer("id"))?.worker?.notePong(message)
        case "end": try executions.end(message, peer)
        case "stop": request(try message.integer("id"))?.stop()
        case "cancel": request(try message.integer("id"))?.cancel()
        default: try start(operation, OpenRequest(id: try message.integer("id"), message))
        }
    }

    private func start(_ operation: String, _ request: OpenRequest) throws(BridgeError) {
        let (isNew, count): (Bool, Int) = requests.withLock { ($0[request.id] == nil, $0.count) }
        guard isNew else { throw BridgeError(.invalid, "the id \(request.id) is in use") }
        guard count < Self.mostRequests else {
            return peer.fail(request.id, BridgeError(.unavailable, "\(count) requests are open: wait for some of them"))
        }
        requests.withLock { $0[request.id] = request }
        request.start(on: executor, runtime) {
            let result: Result<JSONValue, any Error>
            do { result = .success(try await self.performForWaiter(operation, request)) } catch {
                result = .failure(error)
            }
            self.requests.withLock { $0[request.id] = nil }
            if request.isExpired {
                return self.peer.fail(
                    request.id, BridgeError(.leaseLost, "the process was paused until its lease ended"))
            }
            switch result {
            case .success(let value): self.peer.reply(to: request.id, value)
            case .failure(let error): self.peer.fail(request.id, BridgeError(error))
            }
        }
    }

    private func performForWaiter(_ operation: String, _ request: OpenRequest) async throws -> JSONValue {
        guard let waiter = try request.fields.optionalInteger("waiter") else {
            return try await perform(operation, request)
        }
        return try await executions.unlessCancelled(waiter, isWaiting: { request.lease == nil }) {
            try await self.perform(operation, request)
        }
    }

    private func perform(_ operation: String, _ request: OpenRequest) async throws -> JSONValue {
        let fields: Fields = request.fields
        // The request that executes a child lends the slot only while that child waits.
        let loan: OwnedTask? = operation == "run.execute" ? nil : lendSlot(for: fields)
        defer { loan?.cancel() }
        switch operation {
        case "hello":
            try fields.checkVersion(of: try fields.optionalText("client") ?? "the client")
            peer.keepsLocks.store(fields["keeps_locks"] == true, ordering: .relaxed)
            peer.isInspected.store(fields.flag("inspected"), ordering: .relaxed)
            var greeting: [String: JSONValue] = ["protocol": .integer(Fields.version), "release": .string(release)]
            if fields.flag("repetitions") {
                greeting["repetitions"] = .object(ClientCall.repetitions.mapValues { .string($0.rawValue) })
            }
            return .object(greeting)
        case "lock": return try await lock(request)
        case "lock.check": return try checkLock(fields)
        case "lock.reenter": return try await reenterLock(fields)
        case "lock.enter": return try await enterLockBlock(fields)
        case "lock.leave": return try await leaveLockBlock(fields)
        case "election.leader": return try await leader(fields)
        case "election.next": return try await nextLeader(fields)
        case "value.read": return try await readValue(fields)
        case "value.write": return try await writeValue(fields)
        case "map.write": return try await map(fields).write(fields)
        case "map.read": return try await map(fields).read(fields)
        case "map.range": return try await map(fields).range(fields)
        case "job.enqueue": return try await enqueue(fields)
        case "job.status": return try await jobStatus(fields)
        case "job.result": return try await jobResult(fields)
        case "job.cancel": return try await cancelJob(fields)
        case "schedule.set": return try await schedule(fields)
        case "schedule.list": return try await schedules()
        case "schedule.remove": return .bool(try await servers.runs().unschedule(try fields.text("schedule")))
        case "schedule.pause": return try await pauseSchedule(fields)
        case "schedule.trigger": return try await triggerSchedule(fields)
        case "schedule.backfill": return try await backfill(fields)
        case "run.start": return try await startRun(fields)
        case "run.info": return try await runInfo(fields)
        case "run.wait": return try await waitForRun(fields)
        case "run.result": return try await waitForEnd(fields)
        case "run.find": return try await findRuns(fields)
        case "run.count": return try await countRuns(fields)
        case "run.published": return .object(try await servers.runs().published(by: try fields.text("run")))
        case "run.value": return try await awaitValue(fields)
        case "run.request": return try await sendRequest(fields)
        case "run.fork": return try await forkRun(fields)
        case "run.delete": return try await deleteRun(fields)
        case "run.erase": return try await erase(fields)
        case "run.unfinished": return try await unfinishedRuns(fields)
        case "run.dismiss": return .bool(try await servers.runs().effects.dismiss(try fields.text("run"), by: person))
        case "run.journal": return try await journal(fields)
        case "run.conflict": return try await ignoredConflict(fields)
        case "run.prompt": return .bool(try await servers.runs().isAccepted(promptChange: try fields.text("change")))
        case "run.cancel": return try await cancelRun(fields)
        case "run.reopen": return try await reopenRun(fields)
        case "run.questions": return try await questions(of: try fields.optionalText("run"))
        case "run.decide": return try await decide(fields)
        case "run.execute": return try await execute(request)
        case "run.check": return .bool(try await executions.isOwner(fields))
        case "run.cancelled": return .bool(try await servers.runs().isCancelled(try fields.text("run")))
        case "run.checkpoints": return try await useCheckpoints(fields)
        case "call.check":
            guard let call = peer.openCall(try fields.integer("call")) else {
                throw BridgeError(.leaseLost, "the attempt has ended, so its transaction must not commit")
            }
            return call.context.answer(toCheck: fields.json)
        case "call.keep": return try await keepLocks(request)
        case "call.release":
            await peer.letGo(of: try fields.integer("call"))
            return .null
        case "call.settle": return .bool(try await settleLate(fields))
        case "run.patched": return .bool(try executions.isPatched(fields))
        case "model.verdict": return verdictOnFailures(fields)
        case "run.outage": return try outagePause(fields)
        case "run.live":
            return .array(try await servers.runs().liveRuns(of: try fields.texts("names")).map { .string($0) })
        case "run.replay": return try await replay(request)
        case "run.stream": return try await readStream(request)
        case "run.send": return try await sendEvent(fields)
        case "thread.send": return try await sendToThread(fields)
        case "thread.make_way": return try await makeWay(fields)
        case "outbox.report": return try await reportOutbox(fields)
        case "outbox.mark": return try await markOutbox(fields)
        case "outbox.seal": return try await sealOutboxRow(fields)
        case "outbox.open": return try await openOutboxRow(fields)
        case "outbox.erasures": return try await erasuresForOutbox(fields)
        case "effects.switch": return try await setSwitch(fields)
        case "effects.cap": return try await setCap(fields)
        case "effects.uncap": return .bool(try await servers.runs().effects.removeCap(fields.text("name"), by: person))
        case "effects.status": return try await servers.runs().effects.status().json
        case "effects.list": return try await listEffects(fields)
        case "effects.plan": return try await planUndo(fields).json
        case "effects.undo": return try await undo(fields)
        case "store.id": return try await storeID()
        case "part.close": return try await closePart(fields)
        case "clock.advance": return try await advanceClock(fields)
        case "clock.skip": return try await skipWaits(request)
        case "serve": return try await serve(request)
        default:
            throw BridgeError(
                .version, "holdfast \(release) does not know the request \(operation): install a newer release of it")
        }
    }

    /// Asks the kernel, and needs no heartbeats: a client that computes for a long time has not failed.
    private func watch(_ client: () -> ClientState) async {
        var pausedSince: Instant?
        while (try? await runtime.sleep(for: Self.watchInterval)) != nil {
            switch client() {
            case .ended: return
            case .running: pausedSince = nil
            case .paused:
                let since: Instant = pausedSince ?? runtime.now
                pausedSince = since
                let span: Duration = since.duration(to: runtime.now)
                for request in requests.withLock({ Array($0.values) }) { request.clientIsPaused(for: span) }
                if span >= Self.longestPause { await peer.letGoOfAll() }
            }
        }
    }
}
