/// The operations that the checkers know, with the format of their `value`.
package enum HistoryFunction {
    // MARK: Locks

    /// An acquisition: `[lock, null]`; ok: `[lock, token]`, with `until`. Readers share a lock and a token, so their
    /// acquisitions, renewals and releases have the value `[lock, token, reader]`, where `reader` is a different text
    /// for each.
    package static let acquire = "acquire"
    /// A client begins to try for a lock: `[lock, maximum milliseconds]`; ok: the lock is granted; fail: the client
    /// gives up. This event is written at the beginning, whereas an acquisition is written when it has ended.
    package static let seek = "seek"
    /// A renewal: `[lock, token]`, with `until`.
    package static let renew = "renew"
    /// A release: `[lock, token]`; fail: the lease was lost before.
    package static let release = "release"

    // MARK: Registers and counters behind a fence, each with `token`

    /// A read: `[register, null]`; ok: `[register, value]`, with null before the first write.
    package static let read = "read"
    /// Like `read`, but it also raises the fence to the token.
    package static let raise = "raise"
    /// A write: `[register, value]`; fail with an error that begins with `stale`: the fence refused the write.
    package static let write = "write"
    /// An increment: `[counter, null]`; ok: `[counter, new value]`.
    package static let increment = "increment"

    // MARK: Ledger

    /// A requested transfer: `[idempotency key, from, to, amount]`.
    package static let transfer = "transfer"

    // MARK: Jobs

    /// An enqueued job: `[job]`; ok: the job is acknowledged and must not be lost.
    package static let enqueue = "enqueue"
    /// One execution of a job: `[job, attempt]`.
    package static let run = "run"

    // MARK: Runs of agents

    /// The start of an agent's run: `[run, number of calls with effects that outside systems see]`; ok: the run is
    /// acknowledged and must end.
    package static let start = "start"

    // MARK: What witnesses saw

    /// An account before the run: `[account, credits]`.
    package static let opening = "opening"
    /// An account after the run: `[account, credits]`.
    package static let balance = "balance"
    /// An entry of the ledger's journal, in its order: `[idempotency key, from, to, amount, from's token, to's token,
    /// from's balance, to's balance]`.
    package static let journal = "journal"
    /// A write that the resource accepted, in its order: `[resource, token]`.
    package static let accepted = "accepted"
    /// A stale attempt that the resource refused: `[resource, token, fence]`.
    package static let refused = "refused"
    /// A change of records, in the order of the resource: `[id, [[record, version that was read], …], [written record,
    /// …]]`. A version is the id of the change that wrote it, or `initial`.
    package static let change: String = "change"
    /// A counter after the run: `[counter, value]`.
    package static let final = "final"
    /// An effect of a job, once for each time that it happened: `[job]`. For a call of an agent's run: `[run, place,
    /// tool]`.
    package static let effect = "effect"
    /// A place where a job is registered after the run, such as `finished` or `started`: `[job, place]`.
    package static let registered = "registered"

    /// All registries of the queue were read after the run, so a job without a place is in none of them: `[queue]`.
    package static let surveyed = "surveyed"

    /// The status of an agent's run after the test: `[run, status]`.
    package static let status = "status"
    /// An entry of an agent's journal: `[run, number, kind, subject]`.
    package static let entry = "entry"
    /// A person was asked about a call, found no effect, and allowed it: `[run, tool]`.
    package static let allowed: String = "allowed"
    /// A person was asked about a call, and found that its effect had happened: `[run, tool]`.
    package static let settled: String = "settled"

    // MARK: What witnesses saw of a user's application

    /// The store has acknowledged the start of a run: `[run]`.
    package static let admitted: String = "admitted"
    /// A process begins an unprotected call: `[run, place]`.
    package static let began: String = "began"
    /// The workers are about to be started, which is the beginning of the timeline: `[]`.
    package static let prepared: String = "prepared"
    /// A process begins to execute the code of a run: `[run]`.
    package static let entered: String = "entered"
    /// A process has stopped executing the code of a run: `[run]`.
    package static let left: String = "left"
    /// The last lines that a process has written: `[process, [line, …]]`.
    package static let logged: String = "logged"
    /// The journal allows a call to begin once more: `[run, place, reason]`.
    package static let cleared: String = "cleared"
    /// A run after the test: `[run, status, standing]`; see ``ApplicationCheck/Standing``.
    package static let standing: String = "standing"
    /// The application's check has ended: `["check", exit status or null, [line of its output, …]]`.
    package static let checked: String = "checked"

    // MARK: What an operator saw

    /// The doctor's answer before a step of maintenance: `[step, milliseconds waited]`; with an error if it objects.
    package static let doctor: String = "doctor"
    /// A move has ended: `[client with the old list of nodes, …]`; with an error if it has failed.
    package static let moved: String = "moved"

    // MARK: What was done to the system

    /// A fault begins, or happens in one moment: `[number, kind, target, detail]`.
    package static let fault = "fault"
    /// The fault with this number is over: `[number]`.
    package static let heal = "heal"
    /// An outside observation confirms the fault: `[number, observation]`.
    package static let confirm = "confirm"
    /// A planned fault could not be injected: `[number, kind, target, reason]`.
    package static let skip = "skip"
}
