import HoldfastRedis

/// The Redis keys of runs, behind RQ's prefix and `:hf:`. Most are followed by names, each after a colon.
///
/// Keys may be added. A change needs a migration; see `StoreFormat`.
package enum RunStoreKey: String, Sendable, CaseIterable {
    /// For a run's id: its hash of ``RunField``, the stream of its entries, the set of its live children, the hash of
    /// its attachments and large results, and the stream of its output.
    case run, journal, children, files, stream
    /// For a run's id: the channel that announces its entries, and the reason why its replay gets no further.
    case watch, stall
    /// For the first run of a chain, the keys of the events that later runs have got.
    case sent
    /// For the digest of an event to a thread, the run that has got it.
    case recipient
    /// For a status, its runs by the time of their last change.
    case runs
    /// The digests of the ids that callers have chosen, by the second of their use.
    case ids
    /// The open questions, as `RUN:PLACE`.
    case approvals
    /// The counter of the fencing tokens of executions.
    case runToken = "run-token"
    /// For a thread: its hash, and the list of the runs that wait for their turn.
    case thread, line

    /// See ``RouteScripts``, ``OwnerScripts`` and ``ParkingScripts``.
    case routes, served, parked
    /// See ``RunConcurrency/lua`` and ``SharedGates``.
    case slots, slotline
    case sharedSlots = "shared-slots"
    case sharedLine = "shared-line"
    /// See ``RateLine``.
    case rate
    case rateLine = "rate-line"
    case rateDue = "rate-due"
    case ratePlan = "rate-plan"
    case ratePlace = "rate-place"
    /// See ``ControlScripts`` and ``CapLedgers``.
    case controls, cap
    case controlsHeld = "controls:held"
    case controlsWaking = "controls:waking"
    case capTimes = "cap-times"
    /// See ``UnfinishedScripts``.
    case unfinished
    case unfinishedKey = "unfinished:key"
    case unfinishedNotes = "unfinished:notes"

    /// See ``RunRetention/lua``.
    case kept, expiring
    /// See ``CheckpointScripts``.
    case checkpoints
    case checkpointsUsed = "checkpoints:used"
    case checkpointsDue = "checkpoints:due"
    /// See ``RunIndexScript``.
    case index, usage
    case indexGone = "index:gone"
    /// See ``ArchiveGate``.
    case archive
    /// The ids of the store's encryption keys, and a key that exists only while a script reseals entries.
    case encryption, resealing
    /// The store's records of the outboxes of databases.
    case outbox
    case outboxMarks = "outbox:marks"
    /// See ``CommitLockLog``.
    case commitLock = "commit-lock"

    /// The names of the keys and the fields of runs in Lua, for a script that has the prefix in `P`.
    ///
    /// | written | code |
    /// |---|---|
    /// | `$runKey.journal(id)` | `P .. ':hf:journal:' .. id` |
    /// | `$runTail.journal(id)`, to append it to another prefix | `':hf:journal:' .. id` |
    /// | `$run.status`, a ``RunField`` | `'status'` |
    /// | `$runFamily.ask`, the beginning of a field | `'ask:'` |
    static let luaNames: LuaNames = {
        let texts = Dictionary(uniqueKeysWithValues: allCases.map { ("\($0)", $0.rawValue) })
        let tail: @Sendable (String, [String]) -> String? = { key, names in
            guard let text = texts[key] else { return nil }
            return names.isEmpty ? "':hf:\(text)'" : "':hf:\(text):' .. " + names.joined(separator: " .. ':' .. ")
        }
        let families = RunField.Family.allCases.map { ($0.rawValue, "'\($0.rawValue):'") }
        return .group("runKey") { tail($0, $1).map { "P .. " + $0 } } + .group("runTail", tail)
            + .cases("run", of: RunField.self) + .constants("runFamily", Dictionary(uniqueKeysWithValues: families))
    }()
}
