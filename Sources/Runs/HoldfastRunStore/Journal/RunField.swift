package import HoldfastRedis

/// The fields of a run's record, which is the hash `P:hf:run:ID`. Scripts and ``RunRecord`` read them by these names.
///
/// Fields may be added. A new name for one needs a migration; see `StoreFormat`.
package enum RunField: String, Sendable, CaseIterable {
    // Set at the start.

    /// The name of the agent or workflow.
    case agent
    /// The digest of the request, which tells a repeated request from another one.
    case digest
    /// In microseconds.
    case created
    /// The beginning of the ids of the run's jobs.
    case stem
    /// The queue of the workers that can continue the run.
    case home
    /// The seconds for which the run is kept after its end, or -1.
    case keep
    /// Empty if the run has none.
    case thread, parent, trace, webhook
    /// Those of the context, as JSON. A completed run has none.
    case secrets
    /// Set if the run's caller executes it, and has chosen no id. Such a run can yield to the next one of its thread.
    case unnamed
    /// Set if the archive has deleted them because of their age.
    case secretsExpired = "secrets_expired"

    // The progress.

    /// A ``RunStatus``.
    case status
    /// When the status last changed, in milliseconds.
    case updated
    /// The number of the journal's entries, and how many of them the run's workers have written.
    case entries, owned
    /// A ``RunSummary``, as JSON.
    case summary
    /// What the runs below have used, as JSON of ``RunBudget``.
    case below
    /// The bytes of the attachments. It is set if the key `P:hf:files:ID` may exist.
    case files
    /// See ``StreamScripts``.
    case streams, streamed
    /// Set if the run was asked to end.
    case stop
    /// The fork that goes on in the run's place; see ``Takeover``.
    case fork
    /// Set if the thread must not remember the run.
    case forget
    /// Set if the run has gone on after an end. Its children may then be in the archive.
    case reopened
    /// The generation of the parent's call that last resumed the run.
    case generation
    /// The step and the generation with which a run above last had this one undo its steps.
    case takenBack = "taken_back"
    /// Set if children have left their retention rules in the fields `retain:CHILD`.
    case retains
    /// See ``UndoRetention``.
    case undoable, lifetime
    /// See ``RunChain``.
    case first, latest
    /// The number of the entry with the newest value of each published name, as JSON.
    case published
    /// The ``UndoMark`` of each call that has one, by its place, as JSON.
    case undos

    // The activation.

    /// How many jobs the run has had.
    case activations
    /// The current job, and its queue.
    case job, queue
    /// The execution of the ``Attachment`` that has taken the job, or empty.
    case taker
    /// Until when workers leave the run to the process that waits for its turn in a thread, in seconds.
    case awaited
    /// The lane and the name of the process with a ``KeptExecution``, and the activation that let the run wait.
    case keeper, kept

    /// Of a run that waits for code that fits: its job, the number of its entries when it was passed on, and the
    /// workers that have tried, as JSON. See ``RouteScripts/refuse``.
    case unfit, misfit, refusers

    // The waits.

    /// How often the run was woken.
    case wakes
    /// The job that wakes the run at a time.
    case alarm
    /// The jobs of the open calls, which are cancelled with the run.
    case jobs
    /// The runs that wait for its end, and those that wait for one of its claims, as JSON.
    case waiters, blocked
    /// Set if a switch has held the run; see ``ControlScripts``.
    case held
    /// The run's group in ``ParkingScripts``.
    case parked
    /// When its next attempt may begin, in Unix seconds.
    case earliest
    /// See ``RunConcurrency/lua`` and ``SharedGates``.
    case slots, gate, member

    /// The beginnings of the fields of which a run may have many.
    enum Family: String, Sendable, CaseIterable {
        /// For the place of a call: the state of its question, the number of that entry, and the votes on it.
        case ask, asked, votes
        /// For the digest of an event's name and key: the number of its entry, or 0 if a copy has inherited it.
        case sent
        /// For the id of a request, in the first run of a chain: the number of the entry with its reply, and that run.
        case reply
        /// See ``WakeCauses``.
        case woke
        /// See ``RunRetention/lua``.
        case retain
        /// See ``UndoRetention``.
        case undoable
        /// See ``StreamScripts``.
        case part
    }

    package var argument: RedisArgument { RedisArgument(rawValue) }

    /// `record(key, name, …)` returns a table with these fields by their names. One that is not set is false.
    package static let lua: String = """
        local function record(key, ...)
          local names, known = { ... }, {}
          for at, value in ipairs(redis.call('HMGET', key, ...)) do known[names[at]] = value end
          return known
        end

        """
}
