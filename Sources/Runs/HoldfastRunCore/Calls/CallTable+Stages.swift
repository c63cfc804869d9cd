import HoldfastRuntime

/// How the entries of a journal move one call from stage to stage.
extension CallTable.Call {
    mutating func begin(_ number: Int, at time: WallTime) {
        if stage == .begun { (wasInterrupted, isCleared) = (true, false) }
        if stage == .begun { interruptions += 1 }
        lookUp.sender = lookUp.nextSender.take()
        lookUp.hasEarlierDoubt = (hadUnknownOutcome || wasInterrupted) && !isCleared
        (stage, attempt, isAbandoned, blockage) = (.begun, number, false, nil)
        (firstAttempt, lastAttempt) = (firstAttempt ?? time, time)
        controls.isRolledBack = false
    }

    /// The database has shown that no attempt has committed, and that none ever will.
    mutating func rollBack() {
        hadUnknownOutcome = false
        wasInterrupted = false
        controls.isRolledBack = true
    }

    mutating func doubt() { (hadUnknownOutcome, isCleared) = (true, false) }

    /// - Parameter endsCall: Whether a denial or a result is the end of the call, which no other entry records.
    mutating func apply(_ decision: RunDecision, endsCall: Bool) {
        guard case .asking(let question) = stage else { return }
        stage = .decided(decision)
        if case .deny = decision.verdict { isDeclined = true } else { isDeclined = false }
        switch decision.verdict {
        case .approve(let arguments):
            edited = arguments ?? edited
            history?.approve(question, with: arguments)
            // The waiver of a read is no permission for the call.
            if question.control?.reads != nil, wasAskedFirst { return stage = .ready }
            isApproved = true
            if let control = question.control {
                controls.waived.formUnion([control.waives].compactMap(\.self))
                controls.approvedRows = control.rows ?? controls.approvedRows
            } else {
                (isConflictAccepted, conflict) = (conflict != nil, nil)
            }
            guard case .unknownOutcome = question.reason else { return }
            (isCleared, failures, firstAttempt, lookUp.absences) = (true, 0, nil, 0)
            interruptions = 0
            generation += 1
        case .deny(let reason) where endsCall:
            let refusal: String = hadUnknownOutcome ? "to repeat the call, which may have taken effect" : "the call"
            details = CallDetails(mayHaveTakenEffect: hadUnknownOutcome, isDenied: !hadUnknownOutcome)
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
        where repeatsFailures && mayHaveTakenEffect && (hadUnknownOutcome || attempt == 0):
            stage = .uncertain(message)
        case .ended(.failed(let message)) where repeatsFailures:
            let isOwed = if case .approved = state(isOver: true) { true } else { false }
            // A person is asked anew, and about the arguments of the workflow.
            self = Self(
                wanted: wanted, failureDespiteApproval: isOwed ? failureDespiteApproval ?? message : nil,
                awaitedRun: awaitedRun, attempt: attempt, generation: generation + (anew ? 1 : 0), batch: batch,
                basis: basis, keyPlace: keyPlace)
            isResumed = true
        case .ended(.unknown(let message)): stage = .uncertain(message)
        case .asking(let question):
            if case .unknownOutcome(let message) = question.reason {
                stage = .uncertain(message)
            } else {
                stage = .ready
            }
        case .deferred(.run):
            // The end of the run has cancelled its child, which a new generation resumes.
            isAbandoned = true
            generation += 1
        case .deferred(.job): isAbandoned = true
        case .ready, .decided, .begun, .deferred(.until), .retrying, .lookingUp, .uncertain, .ended: break
        }
    }
}
