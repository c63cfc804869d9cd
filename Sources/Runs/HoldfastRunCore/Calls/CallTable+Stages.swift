import HoldfastRuntime

/// How the entries of a journal move one call from stage to stage.
extension CallTable.Call {
    mutating func begin(_ number: Int, at time: WallTime) {
        if stage == .begun { attempts.interrupt() }
        attempts.begin(number, at: time)
        stage = .begun
        blockage = nil
    }

    mutating func ask(_ question: RunQuestion) {
        if question.control?.followsRollback == true {
            attempts.doubt = .rolledBack
        } else if case .unknownOutcome = question.reason {
            attempts.doubt = .unknown
        } else if stage == .begun, question.control != nil {
            // A switch or a cap may ask before an interrupted attempt is repeated.
            attempts.interrupt()
        }
        stage = .asking(question, isFirst: stage == .ready)
        blockage = nil
    }

    /// - Parameter endsCall: Whether a denial or a result is the end of the call, which no other entry records.
    mutating func apply(_ decision: RunDecision, endsCall: Bool) {
        guard case .asking(let question, let isFirst) = stage else { return }
        stage = .decided(decision)
        if case .deny = decision.verdict {
            approval.verdict = .declined
        } else if approval.isDeclined {
            approval.verdict = .none
        }
        switch decision.verdict {
        case .approve(let arguments):
            approval.edited = arguments ?? approval.edited
            history?.approve(question, with: arguments)
            // The waiver of a read is no permission for the call.
            if question.control?.reads != nil, isFirst { return stage = .ready }
            approval.verdict = .approved
            if let control = question.control {
                approval.waived.formUnion([control.waives].compactMap(\.self))
                approval.rows = control.rows ?? approval.rows
            } else {
                conflict = if case .found = conflict { .accepted } else { .none }
            }
            if case .unknownOutcome = question.reason { attempts.clear() }
        case .deny(let reason) where endsCall:
            let refusal: String =
                attempts.hadUnknownOutcome ? "to repeat the call, which may have taken effect" : "the call"
            details = CallDetails(mayHaveTakenEffect: attempts.hadUnknownOutcome, isDenied: !attempts.hadUnknownOutcome)
            stage = .ended(.failed("A person refused \(refusal): \(reason)"))
        case .settle(let result) where endsCall: stage = .ended(.succeeded(result))
        case .deny, .settle: break
        }
    }

    mutating func reopen(repeatsFailures: Bool, anew: Bool) {
        defer { if outcome == nil { reusedPlace = nil } }
        switch stage {
        // A child that has failed after some effects is resumed like any other. The copy of a call has no attempts.
        case .ended(.failed(let message))
        where repeatsFailures && mayHaveTakenEffect && (attempts.hadUnknownOutcome || attempts.count == 0):
            stage = .uncertain(message)
        case .ended(.failed(let message)) where repeatsFailures:
            // A person is asked anew, and about the arguments of the workflow.
            var next = Self(wanted: wanted, basis: basis, batch: batch, isResumed: true, keyPlace: keyPlace)
            next.attempts.count = attempts.count
            next.attempts.generation = attempts.generation + (anew ? 1 : 0)
            next.attempts.awaitedRun = attempts.awaitedRun
            if case .approved(let failure) = state(isOver: true) {
                next.approval.verdict = .lapsed(failure: failure ?? message)
            }
            self = next
        case .ended(.unknown(let message)): stage = .uncertain(message)
        case .asking(let question, _):
            if case .unknownOutcome(let message) = question.reason {
                stage = .uncertain(message)
            } else {
                stage = .ready
            }
        case .deferred(.run):
            // The end of the run has cancelled its child, which a new generation resumes.
            attempts.isAbandoned = true
            attempts.generation += 1
        case .deferred(.job): attempts.isAbandoned = true
        case .ready, .decided, .begun, .deferred(.until), .retrying, .lookingUp, .uncertain, .ended: break
        }
    }
}
