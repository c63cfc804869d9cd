import HoldfastAgents
import HoldfastRuntime
import HoldfastWorkflows

// The protocol of runs:
//
// The field `thread` is the id of a stored conversation. A run's `input` and `result` are texts: JSON, or a plain text
// as itself. A *report* has `id`, `name`, `status`, `thread`, `reason`, `result`, `not_undone`, `changed`, `unserved`,
// `obstacle`, `successor` and `questions`. A question has `id`, `run`, `tool`, `arguments`, `reason`, `message` and
// `asked`. The report of a parked run has `actions`, each with a `name`, and perhaps `steps` or `at`. That of a failed
// run has `decided`, `undone` and `error_types`.
//
// - `run.start`. Fields: the run's fields. Reply: the id.
// - `run.info`. Fields: `run`. Reply: a report, or null.
// - `run.wait`. Fields: `run`, `timeout`. Reply: a report, when the run is over or needs a person.
// - `run.journal`. Fields: `run`, `after`, `wait`. Reply: up to 200 entries; with `wait`, the reply is empty only if
//   the run has ended.
// - `run.cancel`, `run.reopen`. Fields: `run`, `reason`, `rewind`. Reply: for `run.cancel`, whether the run was live;
//   for `run.reopen`, which resumes the run, null.
// - `run.questions`. Fields: `run` (missing: all). Reply: questions.
// - `run.decide`. Fields: `question`, `asked`, `by`, `verdict`: `approve` with `arguments`, `deny` with `reason`,
//   `settle` with `result`. Reply: null.
// - `run.execute`. Fields: those of `run.start`, and `patience`, `reopen`, `independent`, `keeps`, `child`,
//   `declared_limits`. Reply: a report, when the run is over or needs a person.
// - `serve`. Fields: the worker's fields. Reply: null, after `stop`.
// - `call.release`. Fields: `call`. Reply: null.
// - `call.check`. Fields: `call`, `results`. Reply: whether the transaction may go on; see strict reads.
// - `call.keep`. Fields: `call`. Reply: null at once if the attempt has no locks; else after `stop`, with the event
//   `held`.
// - `call.settle`. Fields: `call`, `result`. Reply: whether the result has answered a question.
// - `run.check`. Fields: `execution`, `unless_cancelled`. Reply: whether it still owns its run; with
//   `unless_cancelled`, also whether budget is left.
// - `run.cancelled`. Fields: `run`. Reply: whether it has been asked to end.
// - `thread.send`. Fields: `event`, `data`, `key`, and those of `run.start`. Reply: the id of the conversation's run,
//   which is started if there is none.
// - `thread.make_way`. Fields: the conversation's active `run`, the `name` of the new one. Reply: `free`: start again;
//   `execute`: execute that run first; `question` or `unserved`: it needs an operator.
// - `run.checkpoints`. Fields: `run`, `namespace`, `thread`, `token`. Reply: null; the map `NAMESPACE/thread/THREAD`
//   now goes with the run, if you write it with that token.
// - `store.id`. Reply: a random id, which backups keep.
// - `outbox.mark`. Fields: `outbox`; `expected` and `mark` to change it. Reply: the mark of the last row that the
//   store has got, or 0.
// - `outbox.seal`, `outbox.open`. Fields: `row`. Reply: the text, encrypted or decrypted if there are encryption keys;
//   null if it cannot be decrypted.
// - `outbox.erasures`. Fields: `outbox`, the runs that are `done`. Reply: the next erased runs, each with the seconds
//   since its erasure.
// - `outbox.report`. Fields: `outbox`, `waiting`, `failed`, `oldest` in seconds, `relays`. Reply: null; the doctor and
//   the metrics show it.
// - `run.patched`. Fields: `execution`, `name`. Reply: whether the run takes the new branch.
// - `run.live`. Fields: `names`. Reply: the ids of the runs of these workflows that have not ended.
// - `run.replay`. Fields: `run`, `independent`, `kind`; the `entries` of an export, which need no store. Reply: why
//   the code would stop the run, or null; one event `execute`, and no attempt.
// - `clock.advance`. Fields: `seconds`. Reply: null.
// - `clock.skip`. Fields: none. Reply: null, after `stop`; the event `skipping`.
// - `run.result`. Fields: `run`, `timeout`. Reply: a report, when the run or the time is over.
// - `run.find`. Fields: `search`, `names`, `statuses`, `labels`, `context`, `thread`, `parent`, `since`, `until`
//   (seconds since 1970), `limit` (to 1000), `before`. Reply: `runs`, `next`.
// - `run.fork`. Fields: `run`, `at`, `copy` (its id), `say`, `secrets`. Reply: the copy's id.
// - `run.delete`. Fields: `run`. Reply: whether there was one.
// - `run.erase`. Fields: `thread` or `context`; `memory`, `patience`, `force`. Reply: counts, `active`, `cancelled`,
//   `missing_libraries`, `unrewritten`; `wrong_state` if it has kept a run with unfinished work.
// - `run.unfinished`. Fields: `run`, or none for all. Reply: runs with `id`, `name`, `ended`, `exists` and `work`.
// - `run.dismiss`. Fields: `run`. Reply: whether it had unfinished work.
// - `run.count`. Fields: the conditions of `run.find`. Reply: their number.
// - `schedule.pause`, `.trigger`, `.backfill`. Fields: `schedule`; `paused`; the id `run`; `since` and `until`. Reply:
//   null; the run's id; the runs' ids.
// - `schedule.set`, `.remove`, `.list`. Fields: `schedule`; to set it, `cron`, `zone` and those of `run.start`. Reply:
//   null; whether there was one; the schedules.
// - `effects.switch`. Fields: `setting`, `reason`, and a scope of `tool`, `agent` and `context`. Reply: `in_flight`,
//   `released`, `warnings`.
// - `effects.cap`, `.uncap`. Fields: `name`; to set it, `most`, `within`, `sum`, `each`, `rows` and a scope. Reply: as
//   for a switch, and the `previous` cap; whether there was one.
// - `effects.status`. Reply: `switches`, `caps`, `held_runs`, the `held` calls, `warnings`.
// - `effects.list`. Fields: a scope, `since`, `until`, `limit`, `before`. Reply: `effects`, `next`.
// - `effects.plan`, `.undo`. Fields: the ids in `effects`, or a scope with `since` and `until`; to undo, the `plan`.
//   Reply: its `id` and `items`; the run's id.
// - `job.enqueue`. Fields: `function`, `arguments` (texts of JSON), `keywords` (one such text), `queue`, `job`,
//   `delay`, `timeout`, `attempts`, `keep_for`. Reply: the id.
// - `job.status`, `job.cancel`. Fields: `job`. Reply: RQ's status; whether it was live.
// - `job.result`. Fields: `job`, `timeout`. Reply: `status`, `result` (a text of JSON), `failure`, `decided`; null if
//   the time is over.
// - `emit`. Fields: `call`, or `execution` and optionally `part`; `text`, or `name` and `data`. Reply: none.
// - `void`. Fields: `execution`, `part`; also voids `part/…`. Reply: none.
// - `part.close`. Fields: `execution`, `part`, `cut` (the text may be incomplete). Reply: null, when the output is
//   stored.
// - `run.stream`. Fields: `run`, `after`, `so_far`. Reply: events `stream` with `data`; then true at the end (with
//   `so_far`: of what the store has now), or false after 256 KiB: ask again.
// - `model.verdict`. Fields: `failures`, one for each model that was asked: its `status`, its `body` as a text, the
//   exception's `classes`, and whether a socket was `disconnected`, the answer had `begun`, or the application's `own`
//   code has raised it; `probe` if the request was a refused one without its newest input. Reply: `outage`,
//   `refused_input` or `final`.
// - `run.outage`. Fields: `pauses` and seconds `waited` since a model's last answer, `retry_after`. Reply: the seconds
//   to wait, or null to give up.
// - `run.request`. Fields: `run`, `name`, `data`, `key`, `timeout`. Reply: `answer` or `refusal`; null after the
//   timeout.
// - `run.published`, `run.value`. Fields: `run`; for one value, `name` and `timeout`. Reply: the values by their
//   names; `value`, or null after the timeout.
// - `run.send`. Fields: `run`, `name`, `data`, `key`. Reply: whether the event is new.
//
// A request that waits may name the `waiter`: the execution whose code has sent it. It then fails with `suspended` when
// that run is cancelled. The request `lock` does so only until it has the lock.
//
// The `clock` requests move the clock of a test whose processes have the same file in `HOLDFAST_TEST_CLOCK`.

/// Starting, watching and answering runs.
extension BridgeSession {
    private static let journalPage: Int = 200

    func startRun(_ fields: Fields) async throws -> JSONValue {
        let started: AgentRuns.Started = try await servers.runs().start(
            try fields.runRequest(), id: try fields.optionalText("run"), policy: try fields.threadPolicy(), by: person)
        peer.observe(.accepted(run: started.id))
        return .string(started.id)
    }

    /// Null if there is no such run, also if it expires while it is read.
    func runInfo(_ fields: Fields) async throws -> JSONValue {
        do { return try await describe(try fields.text("run")) } catch RunError.notFound { return .null }
    }

    /// The state of a run, with its end or its questions.
    func describe(_ run: String) async throws -> JSONValue {
        let runs: AgentRuns = try await servers.runs()
        guard let info = try await runs.info(run) else { throw AgentRuns.notFound(run) }
        let end: RunEnd? = info.status.isOver ? try await runs.end(of: run) : nil
        var report: [String: JSONValue] = Self.report(run, name: info.agent, thread: info.thread, info.status, end)
        report["unfinished"] = try await unfinishedWork(of: run, end)
        if info.status == .waiting { report["questions"] = try await questions(of: run) }
        report["unserved"] = .bool(await !runs.unserved(among: [info]).isEmpty)
        if !info.status.isOver { report["obstacle"] = .text(try await runs.obstacle(of: run)) }
        if [.queued, .waiting, .failed].contains(info.status), let actions = try await runs.recovery(of: run)?.actions {
            report["actions"] = .array(actions.map(\.json))
        }
        if info.status == .running, let stall = try await runs.stall(of: run) { report["obstacle"] = .string(stall) }
        return .object(report)
    }

    /// A person may have dismissed the work since the run's end.
    private func unfinishedWork(of run: String, _ end: RunEnd?) async throws -> JSONValue {
        guard end?.unfinished.isEmpty == false else { return [] }
        return .array(try await servers.runs().effects.unfinished(of: run)?.work.map(\.json) ?? [])
    }

    static func report(
        _ run: String, name: String, thread: String?, _ status: RunStatus, _ end: RunEnd?
    ) -> [String: JSONValue] {
        [
            "id": .string(run), "name": .string(name), "status": .string(status.rawValue), "thread": .text(thread),
            "reason": .text(end?.reason), "result": .text(end?.text), "changed": .bool(end?.isChanged == true),
            "not_undone": .array(end?.notUndone.map { .string($0) } ?? []), "questions": [], "unserved": false,
            "unused": .array(end?.unused.map { .string($0) } ?? []),
            "overwriting": .array(end?.overwriting.map { .string($0) } ?? []), "obstacle": .null,
            "successor": .text(end?.successor), "decided": .bool(end?.isDecisionForOthers == true),
            "error_types": .texts(end?.errorTypes ?? []), "undone": .bool(end?.undoExtent != nil),
            "unfinished": .array(end?.unfinished.map(\.json) ?? []),
        ]
    }

    /// Waits until a run is over or needs a person.
    func waitForRun(_ fields: Fields) async throws -> JSONValue { try await wait(fields, endsAtQuestion: true) }

    /// Waits until a run is over, also while it needs a person.
    func waitForEnd(_ fields: Fields) async throws -> JSONValue { try await wait(fields, endsAtQuestion: false) }

    private func wait(_ fields: Fields, endsAtQuestion: Bool) async throws -> JSONValue {
        let (first, runs): (String, AgentRuns) = (try fields.text("run"), try await servers.runs())
        var run: String = first
        let deadline: Instant = try fields.span("timeout").map(runtime.now.advanced) ?? Instant(nanoseconds: .max)
        // Only the name and the thread count here, which never change.
        async let info: RunInfo? = runs.info(first)
        while true {
            let newest: RunEntry = try await runs.newest(of: run, limit: 1)[0]
            switch newest.event {
            case .finished(let end):
                if let successor = end.successor {
                    let latest: String = try await runs.latest(of: run)
                    run = latest == run ? successor : latest
                    continue
                }
                guard let info = try await info else { throw AgentRuns.notFound(run) }
                var report = Self.report(run, name: info.agent, thread: info.thread, end.status, end)
                report["unfinished"] = try await unfinishedWork(of: run, end)
                return .object(report)
            // Any later entry wakes the run, so only this one can leave it waiting for a person.
            case .waiting where endsAtQuestion:
                let report: JSONValue = try await describe(run)
                if report["questions"] != [] { return report }
            default: break
            }
            if runtime.now >= deadline {
                let report: JSONValue = try await describe(run)
                if report["successor"]?.string == nil { return report }
                continue
            }
            // The question of a child writes nothing to this journal.
            let next: Instant = min(deadline, runtime.now.advanced(by: .seconds(endsAtQuestion ? 1 : 5)))
            _ = await runtime.race(until: next) { [run] in
                try? await runs.follow(run, after: newest.number) { entry in
                    switch entry.event {
                    case .waiting, .finished: false
                    default: true
                    }
                }
            }
            try Task.checkCancellation()
            // Its process may have died with a lease that had not ended when the run was cancelled.
            if runtime.now >= next { await runs.endIfUnattended(run) }
        }
    }

    /// A page of a run's journal. With `wait` it is empty only if the run is over.
    /// The first of the steps with these keys that a conflict has stopped, and whose agent has not read again.
    func ignoredConflict(_ fields: Fields) async throws -> JSONValue {
        let calls = CallTable(try await servers.runs().entries(of: try fields.text("run")))
        let keys = Set(fields.json.texts("keys"))
        return calls.ignoredConflicts.first { keys.contains($0.wanted.id) }.map { .string($0.wanted.id) } ?? .null
    }

    func journal(_ fields: Fields) async throws -> JSONValue {
        let (run, runs): (String, AgentRuns) = (try fields.text("run"), try await servers.runs())
        let after: Int = Int(max(0, try fields.optionalInteger("after") ?? 0))
        let waits: Bool = fields.flag("wait") ? try await runs.info(run)?.status.isOver == false : false
        var entries: [RunEntry] = try await runs.entries(of: run, after: after, limit: Self.journalPage)
        if entries.isEmpty, waits {
            try await runs.follow(run, after: after) { _ in false }
            entries = try await runs.entries(of: run, after: after, limit: Self.journalPage)
        }
        return .array(
            entries.map { entry in
                [
                    "number": .integer(Int64(entry.number)), "at": .number(entry.at.seconds),
                    "kind": .string(entry.event.kind), "data": entry.data,
                ]
            })
    }

    func cancelRun(_ fields: Fields) async throws -> JSONValue {
        let reason: String = try fields.optionalText("reason") ?? ""
        return .bool(try await servers.runs().cancel(try fields.text("run"), reason: reason, by: person))
    }

    func makeWay(_ fields: Fields) async throws -> JSONValue {
        let handover = ThreadHandover(try await servers.runs(), for: try fields.text("name"), by: person)
        return switch try await handover.makeWay(past: try fields.text("run")) {
        case .execute?: "execute"
        case .blockedByQuestion?: "question"
        case .blockedByMissingWorker?: "unserved"
        case .wait?, .cancel?, nil: "free"
        }
    }

    func reopenRun(_ fields: Fields) async throws -> JSONValue {
        let (run, runs) = (try fields.text("run"), try await servers.runs())
        if fields.flag("rewind") {
            try await runs.rewind(run, by: person)
        } else {
            try await runs.reopen(run, by: person)
        }
        return .null
    }

    func useCheckpoints(_ fields: Fields) async throws -> JSONValue {
        let thread: CheckpointThread = CheckpointThread(
            namespace: try fields.text("namespace"), name: try fields.text("thread"))
        try await servers.runs().use(thread, in: try fields.text("run"), token: try fields.integer("token"))
        return .null
    }

    func questions(of run: String?) async throws -> JSONValue {
        .array(try await servers.runs().approvals(of: run, limit: 1000).map(\.json))
    }

    func decide(_ fields: Fields) async throws -> JSONValue {
        let verdict: RunDecision.Verdict
        switch try fields.text("verdict") {
        case "approve": verdict = .approve(arguments: fields["arguments"])
        case "deny": verdict = .deny(reason: try fields.optionalText("reason") ?? "")
        case "settle": verdict = .settle(result: fields["result"] ?? .null)
        default: throw BridgeError(.invalid, "verdict must be approve, deny or settle")
        }
        let name: String? = try fields.optionalText("by")
        _ = try await servers.runs().answer(
            try fields.text("question"), asked: try fields.optionalInteger("asked").map(WallTime.init(microseconds:)),
            RunDecision(verdict, by: name ?? person), isNamed: name?.isEmpty == false)
        return .null
    }
}

extension RunApproval {
    fileprivate var json: JSONValue {
        var message: String? = question.note
        if case .unknownOutcome(let text) = question.reason { message = text }
        return [
            "id": .string(id), "run": .string(run), "asked": .integer(asked.microseconds),
            "tool": .string(question.tool), "arguments": question.arguments, "reason": .string(question.reasonWord),
            "message": .string(message ?? ""), "is_for_operator": .bool(question.isForOperator),
        ]
    }
}
