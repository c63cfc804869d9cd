import HoldfastRuntime

/// Holds each effect to the switches and caps. ``CallTable/ruling(of:on:_:in:)`` decides.
extension CallExecutor {
    /// Each change of a switch wakes the held runs. This time matters only if the command has died before that.
    private static var longestHold: Duration { .seconds(86_400) }

    /// Judges the attempts by the controls that this process knows, and reserves their shares of caps. The store
    /// confirms those controls when it records the attempts.
    mutating func applyControls(
        _ attempts: [AgentLoop.PlannedCall], _ orders: [CallOrder]
    ) async throws(RunError) -> ExecutorStateMachine.Event {
        guard let request = state.request else { return .permitted(attempts) }
        var attempts: [AgentLoop.PlannedCall] = attempts
        for (number, attempt) in attempts.enumerated() {
            let index: Int = attempt.context.index
            attempts[number].context.bounds = ToolBounds(journal.controls, index, orders[index], state.calls, request)
            if attempt.tool.effect == .pure { continue }
            var ruling: CallTable.ControlRuling = state.calls.ruling(
                of: journal.controls, on: index, orders[index], in: request)
            if case .begin(let claims, let rowCheck) = ruling {
                attempts[number].context.rowCheck = rowCheck
                if try await noteReservation(of: claims, index) { return .declined }
                guard let (claim, total) = try await reserve(claims, index) else { continue }
                ruling = .record(state.calls.question(beyond: claim, total: total, index, orders[index]))
            }
            return try await follow(ruling, index, orders[index]) ? .held(index) : .declined
        }
        return .permitted(attempts)
    }

    /// Nil for a call that no list of effects shows.
    func effectNote(of index: Int, _ order: CallOrder) -> EffectNote? {
        let isListed: Bool =
            order.tool.effect != .pure && !order.tool.rules.startsRun && !state.calls.isBookkeeping(index)
        return isListed ? EffectNote(index, order, in: state.calls, mask: mask) : nil
    }

    /// Set if a transaction step was rolled back for good, because it has changed more rows than a cap allows.
    func excess(of end: AttemptEnd, _ order: CallOrder) -> RowCheck.Excess? {
        guard order.tool.rules.countsRows, let excess = end.attempt.context.rowCheck?.excess else { return nil }
        switch end.outcome {
        case .failed: return excess
        case .succeeded where end.attempt.context.resultType?.value?[CallDetails.rolledBack] == true: return excess
        default: return nil
        }
    }

    /// Records that a call waits for an operator. Other runs can write its names meanwhile, unless it may have acted.
    mutating func pause(_ index: Int, with entry: JournalEvent) async throws(RunError) {
        try await note(entry, index)
        if !state.calls[index].mayHaveTakenEffect { try await closeClaims(of: [index]) }
        await host.locks.release(state.calls.place(index))
    }

    /// Gives back the shares that no call needs any more. The journal says so first, because a worker that has lost the
    /// run must not free the share of a call that the next worker makes.
    mutating func returnReservations() async throws(RunError) {
        let void: [CapReservation] = state.calls.voidReservations
        guard !void.isEmpty else { return }
        try await commit()
        for reservation in void { try await CapLedgers(store.installation).giveBack(reservation) }
        record(.returned(reservations: void.map(\.id)))
    }

    /// Gives back the shares of the calls that have not acted, because the run ends.
    /// - Returns: whether there were any.
    mutating func giveUpReservations() async throws(RunError) -> Bool {
        for index in state.calls.openIndexes
        where state.calls[index].reservation != nil && !state.calls[index].mayHaveTakenEffect {
            record(.reserved(state.calls.place(index), nil))
        }
        guard !state.calls.voidReservations.isEmpty else { return false }
        try await returnReservations()
        return true
    }

    /// Writes where the call will reserve, unless the journal knows that.
    /// - Returns: whether it has done so. The write may have brought news.
    private mutating func noteReservation(of claims: [CapClaim], _ index: Int) async throws(RunError) -> Bool {
        let known: CapReservation? = state.calls[index].reservation
        let ledgers = Set(claims.map(\.ledger)).union(known?.ledgers ?? [])
        guard ledgers != known?.ledgers ?? [] else { return false }
        let reservation = CapReservation(id: known?.id ?? runtime.randomHex(bytes: 10), ledgers: ledgers)
        record(.reserved(state.calls.place(index), reservation))
        try await commit()
        return true
    }

    private func reserve(_ claims: [CapClaim], _ index: Int) async throws(RunError) -> (CapClaim, total: Double)? {
        guard !claims.isEmpty, let id = state.calls[index].reservation?.id else { return nil }
        return try await CapLedgers(store.installation).reserve(claims, as: id)
    }

    /// - Returns: false if the controls have changed, so that the ruling is void.
    private mutating func follow(
        _ ruling: CallTable.ControlRuling, _ index: Int, _ order: CallOrder
    ) async throws(RunError) -> Bool {
        let place: CallPlace = state.calls.place(index)
        switch ruling {
        case .begin: return false
        case .hold(let reason):
            guard try await journal.confirmControls(isHeld: true) else { return false }
            let until = runtime.wallTime.advanced(by: Self.longestHold)
            let blockage = Blockage(reason: reason, run: nil, until: until, obstacle: .hold)
            machine.polled.markPolled(place)
            let note = EffectNote(index, order, in: state.calls, mask: mask)
            try await pause(index, with: JournalEvent(.blocked(place, blockage), effect: note))
        case .record(let entry):
            guard try await journal.confirmControls(isHeld: false) else { return false }
            if case .ended(_, .failed(let message), _) = entry.event {
                try await pause(index, with: entry)
                let context = ToolContext(runID: run, step: place.step, index: index)
                host.observe(.toolFailed(state.calls[index].wanted, context, message: message))
            } else if !state.calls.mayBeUnderWay(index, order.tool), try await refuseEarly(index, order) {
                try await leave(index, order)
            } else {
                try await pause(index, with: entry)
            }
        }
        return true
    }
}
