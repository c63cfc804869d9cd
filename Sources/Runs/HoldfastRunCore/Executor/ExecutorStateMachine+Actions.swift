package import HoldfastRuntime

/// The machine takes events and returns actions. An index always names a call of the table's last position.
extension ExecutorStateMachine {
    /// The result of the last action.
    package enum Event: Sendable {
        /// The table has a position to execute. This is the first event, and it may follow ``Action/leave(_:)``.
        case began
        case done
        /// The action was not done. Its description says when that happens.
        case declined
        /// These children have ended, and have caused all wakes up to this count.
        case foundEndedChildren(Set<String>, wakes: Int)
        indirect case advanced(CallTable.Action, names: CallNames?)
        /// The attempts that need no further check. The checks of the other calls have begun.
        case prepared([AgentLoop.PlannedCall], checking: [Int])
        case permitted([AgentLoop.PlannedCall])
        /// A switch or a cap has stopped the call, which has lost its locks.
        case held(Int)
        case exchanged(CodeStatus)
        /// A check, an attempt or a look-up has ended. A failed check and an unknown outcome are not conclusive,
        /// because a task also ends like that when the worker cuts it off.
        case taskEnded(Int, isConclusive: Bool)
        /// The call has passed its check, and holds these locks.
        case passedCheck(any CallLocking)
    }

    /// An order to the executor. Its result is ``Event/done``, unless its description names others.
    package enum Action: Sendable {
        /// Give back the shares of caps that no call needs any more.
        case returnReservations
        /// Ask the store what has caused these wakes. Gives `foundEndedChildren`, or `declined` if it was more.
        case readWakeCauses(ClosedRange<Int>)
        /// Do what the table says about this call, until it waits or could begin. Gives `advanced`.
        case advance(Int)
        indirect case record(JournalEvent, Int)
        /// Free the locks of these calls.
        case release([Int])
        /// Start these look-ups, and the checks that these calls need. Gives `prepared`.
        case prepare([Candidate], lookUps: [Int])
        /// Judge the attempts by switches and caps. Gives `permitted`, `held`, or `declined` after news.
        case applyControls([AgentLoop.PlannedCall])
        /// Record that the attempts begin. The next commit writes that.
        case recordStarts([AgentLoop.PlannedCall])
        /// Write that the attempts begin, and read the news. It is `declined` if the run has been woken meanwhile.
        case commitStarts([AgentLoop.PlannedCall])
        /// Record that these attempts were not made, although the journal has their starts.
        case takeBack([AgentLoop.PlannedCall])
        /// Mark the attempts on the lock nodes. If that is `declined`, each has a result, a question or a pause.
        case markWitness([AgentLoop.PlannedCall])
        /// Call the tools. Only this action has effects outside of Holdfast.
        case start([AgentLoop.PlannedCall])
        /// Give the code its results, and record what it wants. Gives `exchanged`.
        case exchange
        /// Make the code unwind, because the running attempts need it. It is `declined` unless a call blocks it.
        case unwindBlockedCode
        /// Write the recorded events, and read the news.
        case commit
        /// Read what people and other runs have written. It is `declined` if the store does not answer.
        case readNews
        /// Wait for a task, for the code, or until this time. Gives `taskEnded` for a task, and may end early.
        case wait(until: Instant?)
        /// Record the result of the task that has just ended. Gives `passedCheck` for a check that the call has passed.
        case settle(Int)
        /// It is `declined` unless other runs wait for a worker.
        case checkBacklog
        /// Cancel the tasks that were dropped, and wait for their ends.
        case endTasks
        /// Write all that a later execution must know. With `keepsExecution`, this one may stay in memory.
        case prepareWait(keepsExecution: Bool)
        /// Let the run wait without a worker. It is `declined` if the run has been woken more than `wakes` times.
        indirect case suspend(reason: String, until: WallTime?, wakes: Int, Parking?)
        case leave(Outcome)
    }

    /// A call that may begin an attempt.
    package struct Candidate: Sendable {
        package let index: Int
        package let arguments: JSONValue
        /// The locks that the call has from an earlier pass. Then it needs no check.
        package let locks: (any CallLocking)?
    }

    /// Why the machine has left a position.
    package enum Outcome: Sendable, Hashable {
        /// All calls have ended, one has an unknown outcome that ends the run, or the code has stopped.
        case ended
        case cancelled(String)
        case timeUp
        case left(RunExit)
    }

    /// The executor observes these facts at an event, beside the table.
    package struct Facts: Sendable {
        /// One for each call of the position.
        package var orders: [CallOrder]
        /// How many calls may run at the same time.
        package var width = 1
        /// Whether each call ends by itself. Then answers and results are looked for while attempts run.
        package var isIndependent = false
        /// Whether a call may wait for a question about another call of its model's answer, or for a missing call.
        package var hasAnswers = false
        package var now: Instant
        package var wallTime: WallTime
        /// When the run's time limit passes.
        package var deadline = Instant(nanoseconds: .max)
        /// When the recorded events must be written. Nil if all are written.
        package var writeTime: Instant?
        /// How often the run had been woken when the store last answered.
        package var wakes = 0
        package var hasControls = false
        /// The type of the error after which a call was last put off.
        package var lastErrorType = ""
        /// Whether the worker has been asked to stop. Running attempts may end first.
        package var isStopping = false
        /// Whether the worker has cut the execution off, because it has lost the run or cannot wait any longer.
        package var isCutOff = false
        /// Whether the store has announced a cancellation of the run, which the table may not have yet.
        package var isCancellationAnnounced = false
        /// Whether a test skips time. Then the run does not stay on its worker for a pause.
        package var skipsTime = false

        package init(orders: [CallOrder], now: Instant, wallTime: WallTime) {
            self.orders = orders
            self.now = now
            self.wallTime = wallTime
        }

        func instant(of time: WallTime) -> Instant { now.advanced(by: time.duration(since: wallTime)) }
    }
}
