import HoldfastAgents
import HoldfastJobs
import HoldfastRuntime
import HoldfastValues
import HoldfastWorkflows
import Synchronization

// The protocol of an execution:
//
// `run.execute` and `serve` get the event `execute` whenever the code of a run must start from its beginning. Each
// such start is one *execution*. If you have set `keeps`, an execution can stay in memory while its run waits: its
// steps stay open, and do not fail with `suspended`. That does not apply if one of the steps has `held`.
//
//   ← {"id": 3, "event": "execute", "execution": 1, "run": "r", "name": "buy", "input": "7", "thread": null, "token":
//      9}
//   → {"op": "steps", "execution": 1, "steps": [{"id": 4, "name": "charge", "effect": "idempotent"}]}
//   ← {"id": 4, "event": "attempt", "call": 1, "run": "r", "key": "r:1:0", "attempt": 1, "token": 9}
//   → {"op": "answer", "call": 1, "ok": "paid"}
//   ← {"id": 4, "ok": "paid"}
//   → {"id": 5, "op": "end", "execution": 1, "result": "paid"}
//   ← {"id": 5, "ok": null}
//   ← {"id": 3, "ok": {"id": "r", "status": "completed", …}}
//
// 1. Each step is a request. Steps in one message can run at the same time. A recorded step gets its reply at once.
// 2. Call the function only for an `attempt`, and answer each. The event has the run's `context`, the call's `locks`,
//    and `arguments` if they differ from yours. An answer has either `ok`, or `error` with a `message` and a `code`.
//    The code is `refused` if nothing happened, `conflict` if the service has refused a stale write, or `failed` if
//    the outcome is unknown. With `failed`, the `cause` `outage` or `permanent` decides about another attempt.
// 3. A step can fail with `step_failed`, which has `may_have_taken_effect`, `denied` and `decided`, or with
//    `suspended`. `suspended` means that this execution is over, so stop executing the run's code. A stale write's
//    error also has `conflict`, with `cause`, `names`, `readers` and `writer`.
// 4. Always send `end` when the code has ended. It has a text in `result`, in `failure`, or in `continue`, which is
//    the input of a new run and takes precedence.
//    - After `suspended`, the program ignores that text.
//    - Before the reply to `end`, you may get the attempts of undos as its events. Each has the id of the step to undo
//      in `undo`, and that step's `result`.
//    - A failure undoes nothing if it has `changed`, or if the code failed before it reached the last recorded step.
//    - `decided` says that the failure is a refusal. With `refusals`, any other one parks the run.
//    - `causes` has the `entry` of each reply from which the failure stems, and `handlers` those of the steps that
//      have handled it. A rewind makes these steps anew. `timeout` says that a time limit of the code has ended a
//      wait, and `final` that the failure is the end of a run that was `undone`.
//    - `error_types` names the error's class and its bases. A parent gets them under `raised` in the `type` of its
//      reply.
//    - With `finds_undos`, an attempt may have `find_undo`: the `reference` that you gave the undo of a step that the
//      code has not asked for, beside that step's `name` and `arguments`. Answer with the undo and a new `id`, or with
//      null.
//    - With a failure, `raised` may give the `name` of the error's class and its `places` in the code, the innermost
//      first. Failed runs are grouped by that name and the first place.
// 5. The event `abort` names a `call` or an `execution` that must stop. Messages about it that you send later do no
//    harm.
//    - If your language cannot stop a running function, give `hello` the field `keeps_locks`. An attempt then keeps
//      its locks until you answer it. After an `abort`, or an error with `may_run_on`, it keeps them until you send
//      `call.release`, or until your process has been paused for 10 s.
//    - Without `keeps_locks`, the request `call.keep` keeps the locks of one attempt until you stop that request.
//    - If a function returns after its `abort`, send its result with `call.settle`.
// 6. An `attempt` with `recheck` asks you to repeat an earlier read: call the function of the step whose id is in
//    `recheck`. Such an attempt can come as an event of any open step, and of `end`.
// 7. An answer may have a `type`, which is any JSON that describes its result or error, such as the name of a class.
//    The program records it, and returns it with the step's reply in every execution.
// 8. Report each answer of a model in a message `turn`, which has no reply. Its fields are `execution`, `key`,
//    `model`, `text` and `calls` (each with `id`, `tool` and `arguments`). It has the numbers of tokens in `input`,
//    `output`, `cache_read` and `cache_write`, and a `price` with the same four fields for a million tokens. If it has
//    `input_bytes`, the size of the request, a missing number is estimated. The journal gets one entry `answered` for
//    each value of `key`, however often you report it, and the run's `budget` counts that entry.
// 9. Mask secrets in data that you encode yourself. The program masks secrets in JSON and in texts, but cannot see
//    them in other encodings. For those, the event `execute` has `masks`: pairs of a secret text and its replacement.
// 10. An `attempt` with `look_up` asks you to call the step's look-up. Answer with `{"found": true, "result": …}` or
//     `{"found": false}` in `ok`; an error decides nothing. A step declares its look-up in the field `look_up`, with
//     `lands_within`, `fences`, `timeout` and your `pid`. The `pid` counts only if that process is the bridge's
//     parent. If you answer an attempt with an error while its function is still running, add `may_run_on`.
// 11. Code can clean up after a cancellation if its `kind` has `cleanup`. Between `suspended` and `end`, send each
//     step that the code still asks for as the `step` of a request `cleanup`, with the `execution`. The program makes
//     such a step only if the run is cancelled. A step that has got `suspended` may be sent as a cleanup only if that
//     error had `unbegun`, which means that the step has not begun. A framework with checkpoints does not use
//     `cleanup`: it gets an `abort` with `cancelled`, and then the run's report.
// 12. Say which steps belong to one answer of a model. Give them the same `answer`, their `answer_index` from 0, and
//     the number of the answer's calls in `answer_size`. For calls that have no step yet, add the field `answers` to
//     the message `steps`. It has three lists of indexes for each answer: the calls that are `coming`, those that are
//     `dropped`, and in `may_ask` those that may need an approval. Send the field again whenever it changes. If a call
//     has no step and is neither coming nor dropped, the other calls wait a second for it.
// 13. Give a step `blocks_loop` if no other code of the client can run while the step is open. If such a step must
//     wait while other attempts run, it gets the event `unwind`. Then stop executing the run's code, but still answer
//     the attempts of all open steps.
// 14. `end` can say what the code has left unused.
//     - `skipped` has the names of the steps that the code has asked for after `suspended`.
//     - `last_event` is the `entry` of the last event that the code has received. If the run continues as a new run,
//       that run gets the later events, and also those whose `entry` is in `unused_events`.
//     - The events named in `unread_events` are not passed on. They are only listed in the run's end.
// 15. Report the answer of a framework's callback in a message `callback`, with `execution`, `key` and `value`. It is
//     recorded together with the next new step. The event `execute` has these `answers` by their keys, or null if the
//     run has no step yet.
// 16. If a tool has refused its call, and your answer has a result all the same, put the reason into `refusal` of its
//     `type`. Leave that out if the attempt has `may_have_acted`.
//
// Independent steps:
//
// Without `independent`, the steps of one message get their replies together, and later steps wait for them. With it,
// each step ends by itself, and the client must keep the order:
//
// 1. Each reply of an execution has a sequence number in its field `turn`, counted from 1. Pass the replies to the
//    code in this order. After each, let the code run until all its branches wait. If a reply has `together`, so many
//    other replies have the same number.
// 2. Then send the message `steps` with that number in `seen`. As long as anything is open, do so even if the code has
//    asked for no new step. A waiting run frees its worker only when the client has confirmed all numbers.
// 3. In `withdrawn`, list the ids of the steps that the code has cancelled. Go on answering their attempts until their
//    reply comes. That reply is either `cancelled` or a result. Do not pass such a result to the code, but go on to
//    the next number.
// 4. The field `timers` starts time limits, as seconds by name, and `stopped_timers` ends them. A timer must have the
//    same name in every execution, so build the name from the `entry` of the last reply, for example. When a timer
//    fires, you get the event `timer` with the `execution`, the timer's name, and a number in `turn`.
// 5. `width` sets how many steps run at once.

/// One execution of a run's code by the client: from its beginning until the run is over, waits or is lost.
final class RemoteExecution: Sendable {
    /// The options of the request that has started the execution.
    struct Mode: Sendable {
        /// Whether the code continues from a checkpoint of its own.
        let keepsCheckpoints: Bool
        /// Whether the client takes each result by itself, and tells when it has.
        let isIndependent: Bool
        /// See ``RunKind/cleansUp``.
        let cleansUp: Bool
        /// Whether the code asks models outside of steps, so that a cancelled run must not wait for it.
        let isAbortedAtStop: Bool
    }

    private struct State {
        /// Nil before the code begins, and once it can take no more steps.
        var open: StepChannel?
        /// The request with which the client has ended the code. It gets the attempts of undos.
        var end: (request: Int64, RunEnd)?
        /// The steps that clean up and have no reply yet. The first one is being made.
        var cleanups: [(request: Int64, order: StepOrder)] = []
        var output: RemoteOutput?
        /// Whether the client looks undos up by their references.
        var findsUndos = false
        var hasLeft: Bool = false
        var token: Int64 = 0
        var replayRules = ReplayRules()
    }

    let request: Int64
    private let mode: Mode
    private let context: StepContext
    private let state: Mutex<State> = Mutex(State())
    /// Is signalled when the code ends, asks for a step that cleans up, or must be aborted.
    private let unwinding: WakeUp = WakeUp()

    private var peer: Peer { context.peer }
    var output: RemoteOutput? { state.withLock { $0.output } }

    /// Nil before the code begins, and once it can take no more steps.
    var begun: StepChannel? { state.withLock { $0.open } }

    /// - Parameter request: The request that gets the events of this execution.
    init(for request: Int64, _ mode: Mode, _ context: StepContext) {
        (self.request, self.mode, self.context) = (request, mode, context)
    }

    /// If the lease has just run out, this waits until the worker has renewed it or has left the run. So code that is
    /// told no cannot fail the run any more.
    func isOwner(unlessCancelled: Bool) async throws -> Bool {
        while let channel = state.withLock({ $0.open }) {
            let environment = channel.environment
            // The code must not fail because the store is away. Its next step learns of a cancellation too.
            if unlessCancelled, (try? await context.runs.isCancelled(environment.run)) == true { return false }
            if unlessCancelled, await !channel.checkBudget() { return false }
            if environment.hasLease { return true }
            try await environment.runtime.sleep(for: .milliseconds(10))
        }
        return false
    }

    /// Takes the steps of one message together, so that they can run at the same time.
    func ask(_ steps: [(request: Int64, fields: Fields)], with rest: CodeMessage) {
        var message: CodeMessage = rest
        for (request, fields) in steps {
            if let order = order(fields, for: request) { message.steps.append((request, order)) }
        }
        let isTaken: Bool = state.withLock { [message] state in
            guard let channel = state.open else { return false }
            var wanted: CodeMessage = message
            // After the end of the code, only its cancellations still count.
            if state.end != nil { wanted.steps = [] }
            channel.post(wanted)
            return state.end == nil
        }
        if !isTaken { suspend(message.steps.map(\.id)) }
    }

    /// Takes a step that the code asks for while it unwinds. It is made only if the run is cancelled.
    func cleanUp(_ step: Fields, for request: Int64) {
        guard let order = order(step, for: request) else { return }
        let isTaken: Bool = state.withLock { state in
            guard mode.cleansUp, !state.hasLeft, state.end == nil else { return false }
            state.cleanups.append((request, order))
            state.open?.news.signal()
            return true
        }
        if isTaken { unwinding.signal() } else { peer.fail(request, .suspended) }
    }

    /// - Returns: nil if the step is wrong. Its request has got the error then.
    private func order(_ given: Fields, for request: Int64) -> StepOrder? {
        var fields: Fields = given
        fields.replayRules = state.withLock { $0.replayRules }
        var context: StepContext = self.context
        context.token = state.withLock { $0.token }
        do {
            if mode.keepsCheckpoints, fields["undo"] != nil {
                throw BridgeError(.invalid, "a run with checkpoints cannot undo steps, because it skips them")
            }
            return try context.order(fields, for: request) { [self] place in
                let current: State = state.withLock { $0 }
                return current.open?.request(at: place) ?? current.cleanups.first?.request
                    ?? current.end?.request
            }
        } catch {
            peer.fail(request, BridgeError(error))
            return nil
        }
    }

    /// See ``RunProgram/findUndo``.
    func findUndo(of step: ToolCall, _ call: ToolContext) async -> (@Sendable (JSONValue) -> StepOrder)? {
        let current = state.withLock { $0 }
        guard current.findsUndos, let request = current.end?.request, let reference = step.undoReference,
            let arguments = try? JSONValue(text: step.arguments)
        else { return nil }
        var context = self.context
        context.token = current.token
        let fields: [String: JSONValue] = ["find_undo": reference, "name": .string(step.tool), "arguments": arguments]
        let question = Peer.Call(context: call, arguments: arguments, effect: .pure)
        guard let found = try? await peer.attempt(for: request, fields, question), let number = found["id"]?.integer
        else { return nil }
        return try? context.undo(Fields(found), arguments, of: nil, for: number) { _ in request }
    }

    func vacateSuspectPlace() async { await state.withLock { $0.open }?.environment.vacateSuspectPlace() }

    func report(_ turn: ReportedTurn) { state.withLock { $0.open }?.post(turn) }

    func report(_ answer: CallbackAnswer) { state.withLock { $0.open }?.post(answer) }

    func noteStuck(inquiry: Int) { state.withLock { $0.open }?.noteStuck(inquiry: inquiry) }

    func isPatched(_ name: String) throws(BridgeError) -> Bool {
        if mode.keepsCheckpoints {
            throw BridgeError(.invalid, "a run with checkpoints has no patches, because it does not replay its code")
        }
        guard let channel = state.withLock({ $0.open }) else { throw .suspended }
        return channel.isPatched(name)
    }

    func end(_ end: RunEnd, by request: Int64, findsUndos: Bool) {
        let isAwaited: Bool = state.withLock { state in
            guard !state.hasLeft, state.end == nil else { return false }
            state.end = (request, end)
            state.findsUndos = findsUndos
            state.open?.finish(end)
            return true
        }
        if isAwaited { unwinding.signal() } else { peer.reply(to: request, .null) }
    }

    /// Does nothing in the execution of another run.
    func leave(_ run: String, because reason: String) {
        guard let channel = state.withLock({ $0.open }), channel.environment.run == run else { return }
        channel.finish(RunEnd(changed: reason))
    }

    /// Answers all requests that are still open.
    func leave() {
        close()
        let last: State = state.withLock { exchange(&$0, with: State(hasLeft: true)) }
        for step in last.cleanups { peer.fail(step.request, .suspended) }
        if let request = last.end?.request { peer.reply(to: request, .null) }
    }

    /// Has the client execute the code, and passes its steps to the journal.
    func run(_ driver: inout StepDriver, _ wanted: RunRequest, number: Int64) async -> RunEnd {
        let channel = driver.openChannel(
            isIndependent: mode.isIndependent, keepsCheckpoints: mode.keepsCheckpoints,
            isInspected: peer.isInspected.load(ordering: .relaxed)
        ) { [peer, request] in peer.send($0, execution: number, of: request) }
        let environment = channel.environment
        let token = driver.token
        let parameters: JSONValue = wanted.kind?.parameters.map { .texts($0) } ?? .null
        let trace: [String: String] = (TraceCarrier.current() ?? wanted.trace)?.headers ?? [:]
        state.withLock { ($0.open, $0.token, $0.output) = (channel, token, RemoteOutput(environment)) }
        let rules = ReplayRules(kind: wanted.kind, request: wanted)
        state.withLock { $0.replayRules = rules }
        peer.tell(
            "execute", to: request,
            [
                "execution": .integer(number), "run": .string(driver.run), "name": .string(wanted.agent),
                "input": .string(wanted.input), "thread": .text(wanted.thread), "token": .integer(token),
                "settings": wanted.settings["client"] ?? .null, "trace": .object(trace.mapValues { .string($0) }),
                "revision": .integer(Int64(wanted.kind?.revision ?? 0)), "parameters": parameters,
                "replay_rules": rules.json,
                "original_thread": .text(wanted.originalThread), "framework": .text(wanted.kind?.framework),
                "due": wanted.due.map { .number($0.seconds) } ?? .null,
                "context": .object(wanted.context.all.mapValues { .string($0) }),
                "answers": driver.answers.map(JSONValue.object) ?? .null,
                "unfit_requests": .texts(environment.unfitRequests.sorted()),
                "masks": .array(
                    environment.mask.forms.map { [.string($0.text), .string($0.mask)] }),
            ])
        if mode.isAbortedAtStop { environment.stop.notify(unwinding) }
        var isStopped: Bool { mode.isAbortedAtStop && environment.stop.isRequested }
        // The steps that the code has left behind must end before the run does.
        var isSettled: Bool = false
        while !isSettled, channel.hasEnded || !Task.isCancelled {
            isSettled = channel.hasEnded
            guard (try? await driver.advance()) != nil else { break }
            if isStopped || state.withLock({ !$0.cleanups.isEmpty }) { break }
            if !channel.hasEnded { await driver.wait() }
        }
        close(begun: mode.cleansUp ? driver.unwind() : [])
        while !Task.isCancelled {
            if let (request, order) = state.withLock({ $0.cleanups.first }) {
                let result: StepResult? = await driver.cleanUp(order)
                state.withLock { _ = $0.cleanups.removeFirst() }
                if let result { peer.reply(to: request, with: result) } else { peer.fail(request, .suspended) }
            } else if isStopped || state.withLock({ $0.end != nil }) {
                break
            } else {
                await driver.wait(for: unwinding)
            }
        }
        if let end = state.withLock({ $0.end?.1 }) { return channel.end.flatMap { $0.isChanged ? $0 : nil } ?? end }
        let isCancelled: Bool = isStopped && !Task.isCancelled
        peer.tell("abort", to: request, ["execution": .integer(number), "cancelled": .bool(isCancelled)])
        return RunEnd(
            isCancelled ? .cancelled : .failed, reason: isCancelled ? "cancelled" : "the worker has left the run")
    }

    private func close(begun: Set<Int64>? = nil) {
        suspend(state.withLock { $0.open.take()?.close() ?? [] }, begun: begun)
    }

    /// - Parameter begun: The requests whose steps may have acted. The code may ask for the others again, to clean up.
    private func suspend(_ requests: [Int64], begun: Set<Int64>? = []) {
        for request in requests {
            var error: BridgeError = .suspended
            if mode.cleansUp, begun?.contains(request) == false { error.details["unbegun"] = true }
            peer.fail(request, error)
        }
    }
}

extension BridgeError {
    static let suspended: BridgeError = BridgeError(.suspended, "the run does not continue here now")
}
