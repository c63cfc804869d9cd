package import HoldfastRuntime

extension CallTable {
    package enum Stage: Sendable, Hashable {
        case ready
        /// `isFirst` holds if the question came before any other step of the call, so it may yet need its permission.
        case asking(RunQuestion, isFirst: Bool)
        /// A person has answered, and nothing has followed from it yet.
        case decided(RunDecision)
        /// An attempt has begun, and no outcome is recorded.
        case begun
        case deferred(ToolWait)
        /// An attempt had an unknown outcome, and the next one begins at this time.
        case retrying(WallTime)
        /// The outcome is unknown, and the other side is asked about it.
        case lookingUp(LookUpPlan)
        /// The run ended while the outcome was unknown, and somebody has resumed it. A person must decide.
        case uncertain(String)
        case ended(CallOutcome)
    }

    /// What the check of a call's reads has found.
    package enum ConflictState: Sendable, Hashable {
        case none
        /// The conflict has ended the call, or a person is asked about it.
        case found(Conflict)
        /// A person has allowed another attempt in spite of a conflict.
        case accepted
    }

    package struct Call: Sendable, Hashable {
        package internal(set) var wanted: ToolCall
        package var stage: Stage = .ready
        package internal(set) var attempts = CallAttempts()
        package internal(set) var approval = CallApproval()
        package internal(set) var conflict: ConflictState = .none
        /// Valid once the call has ended.
        package var details: CallDetails = CallDetails(mayHaveTakenEffect: true)

        package var observation: CallObservation?
        /// See ``NameArguments/function``.
        package var nameValues: [String: JSONValue]?
        /// Nil until the table has the call.
        var history: ConflictHistory.Record?
        /// Nil as long as the call rests on the run's newest reads.
        var basis: CallBasis?

        /// Why the call waits before its next attempt, and how often it has waited.
        package var blockage: Blockage?
        package var blockages: Int = 0
        package internal(set) var reservation: CapReservation?

        /// The index of the first call that was asked for together with this one.
        var batch: Int = 0
        /// Whether the call had failed, and is made again because its run was resumed.
        var isResumed: Bool = false
        /// Whether the workflow's code no longer waits for the call.
        package var isWithdrawn: Bool = false
        /// Set if a ``RunRewind`` has taken the step out of the run's history.
        package var setAside: SetAside?
        /// The step that was set aside, and whose outcome this one gets.
        package var reusedPlace: CallPlace?
        /// The place in the call's idempotency key, if that is not its own.
        var keyPlace: CallPlace?

        package var mayHaveTakenEffect: Bool {
            outcome == nil ? attempts.count > 0 && attempts.doubt != .rolledBack : details.mayHaveTakenEffect
        }

        /// When the call can go on without anybody's help.
        package var due: WallTime? {
            if let blockage { return blockage.until }
            switch stage {
            case .asking(let question, _): return question.expires
            case .retrying(let time), .deferred(.until(let time, _)): return time
            case .lookingUp(let plan): return plan.due
            default: return nil
            }
        }

        /// Whether the call has ended without an effect after the code had cancelled it.
        var isDropped: Bool { isWithdrawn && outcome != nil && !mayHaveTakenEffect }

        var hasFailedUndecided: Bool {
            switch outcome {
            case .failed?, .unknown?: !details.isDecided
            case .succeeded?, nil: false
            }
        }

        /// The conflict for which the call has ended without an effect.
        package var refusal: Conflict? {
            if outcome != nil, !mayHaveTakenEffect, case .found(let conflict) = conflict { conflict } else { nil }
        }

        package var outcome: CallOutcome? { if case .ended(let outcome) = stage { outcome } else { nil } }
    }
}
