/// Undoes the finished steps of a run that has failed or was cancelled, from the last to the first.
///
/// Each undo is a step of its own behind those of the workflow, so the rules for calls hold for it too.
extension StepDriver {
    /// The end for which steps are undone. Nil if the run ends without that.
    func causeOfUndo(_ wanted: RunEnd) -> RunEnd? {
        if let undoing = executor.state.undoing { return undoing.end }
        if let reason = executor.state.calls.cancellation { return RunEnd(cancelledBecause: reason) }
        return wanted.status == .failed && !wanted.isChanged ? wanted : nil
    }

    /// Executes the undos that the journal does not have yet, and adds to `end` what became of them.
    /// - Returns: how the worker leaves the run if it cannot end it now.
    mutating func undo(_ end: inout RunEnd) async throws(RunError) -> RunExit? {
        // No entry can end these steps once an undo has its position. A child may have completed just now.
        if executor.state.undoing == nil {
            try await executor.abandonWaits(source.orders, because: end.reason, sparingRuns: false)
        }
        end.hasUndone = true
        let steps = Dictionary(uniqueKeysWithValues: executor.state.undoable.map { ($0.place, $0) })
        let places: [CallPlace] = Set(stepsWithChildren).union(steps.keys).sorted(by: >)
        let positions: [CallPlace: Int] = executor.state.undoPositions
        let reached: CallPlace? = positions.keys.min()
        var undone: [CallPlace] = []
        for (number, place) in places.enumerated() {
            if positions[place] == nil {
                if steps[place] == nil {
                    guard reached.map({ place < $0 }) ?? true, try await mustTakeBack(childAt: place) else { continue }
                }
                planUndo(of: place, steps[place], for: undone.isEmpty ? end : nil)
            }
            let position: Int = positions[place] ?? executor.state.calls.steps.count - 1
            if executor.state.calls.steps[position][0].outcome == nil,
                let exit = try await makeUndo(of: place, steps[place])
            {
                return exit
            }
            switch executor.state.calls.steps[position][0].outcome {
            case .failed(let message)?, .unknown(let message)?:
                let rest: [CallPlace] = [place] + places[(number + 1)...].filter { steps[$0] != nil }
                let failure = "Not undone: \(names(of: rest)). Resume the run to try again. The undo failed: \(message)"
                let cause = end
                end = RunEnd(.failed, reason: "\(end.reason)\n\(failure)")
                end.hasUndone = true
                // The child lists its own debt, and its parent must not take the decision for a bug.
                if executor.state.request?.parent != nil {
                    end.isDecided = cause.isDecisionForOthers
                    end.errorTypes = cause.errorTypes
                }
                for place in undone where steps[place] != nil {
                    end.unfinished += try await remainingWork(startedAt: place)
                }
                return nil
            case .succeeded?, nil: undone.append(place)
            }
        }
        if !undone.isEmpty { end.reason += "\nUndone: \(names(of: undone))." }
        noteUncertainSteps(&end)
        for place in undone where steps[place] != nil { end.unfinished += try await remainingWork(startedAt: place) }
        return nil
    }

    private func names(of places: [CallPlace]) -> String {
        places.map { executor.state.calls[$0].wanted.tool }.joined(separator: ", ")
    }

    /// - Parameters:
    ///   - step: Nil if the step's child is taken back.
    ///   - end: Why the run ends, if this is its first undo.
    private mutating func planUndo(of place: CallPlace, _ step: UndoableStep?, for end: RunEnd?) {
        let made: ToolCall = executor.state.calls[place].wanted
        var call: ToolCall = ToolCall(
            id: "", tool: step.map { undoOrder(of: $0).tool.name } ?? "undo \(made.tool)",
            arguments: step?.changedArguments?.text ?? made.arguments)
        call.undoneFor = end
        call.takenBack = step == nil ? place : nil
        closeQuestions()
        executor.record(.planned([call]))
    }

    private mutating func makeUndo(of place: CallPlace, _ step: UndoableStep?) async throws(RunError) -> RunExit? {
        try await executor.store.outlastDeadWorker(of: run)
        let undoneStep: CallPlace = executor.state.calls[place].reusedPlace ?? place
        var order: StepOrder?
        if let step {
            order = try await standInForOperator(at: undoneStep)
            if order == nil, try await !stopWork(startedAt: place) { order = undoOrder(of: step) }
        } else {
            order = try await takeBack(childAt: place)
        }
        guard let order else { return .waiting }
        source.orders = [order.order(for: executor.state.calls[0].wanted)]
        source.orders[0].undoneStep = undoneStep
        var calls: FixedCalls<StepState> = FixedCalls(orders: source.orders, width: 1)
        if case .left(let exit) = try await executor.execute(&calls) { return exit }
        return nil
    }

    private func undoOrder(of step: UndoableStep) -> StepOrder {
        var order: StepOrder = source.undos[step.place]?(step.result) ?? Self.missingUndo(of: step.call)
        order.arguments = step.changedArguments ?? order.arguments
        return order
    }

    /// Up to 0.8.0, an operator could undo the steps of a completed child while its parent went on.
    private func standInForOperator(at place: CallPlace) async throws(RunError) -> StepOrder? {
        guard executor.state.request?.parent != nil, try await executor.store.record(of: run)?.undos.isEmpty == false,
            let effect = try await runs.effects.withUndos(in: run).first(where: { $0.place == place }),
            effect.undoMark != .failed
        else { return nil }
        let name: String = executor.state.calls[0].wanted.tool
        return StepOrder(
            AnyTool(name: name, description: name, effect: .pure) { _, _ in
                if effect.state == .undone { return .null }
                throw ToolError.refused("an operator has begun to undo it in the run \(effect.undoRun)")
            })
    }

    private func noteUncertainSteps(_ end: inout RunEnd) {
        let calls = executor.state.calls
        let names = executor.state.account(isOver: true).filter { $0.state.mayRemain }.map { calls[$0.place] }
            .filter { $0.wanted.isUndoable && !$0.isOfChild }.map(\.wanted.tool)
        if names.isEmpty { return }
        end.reason += " Not undone, although it may have taken effect: \(names.joined(separator: ", "))."
    }

    /// An answer could no longer reach its step, because only the last position has open calls.
    mutating func closeQuestions() {
        for place in executor.state.calls.openQuestions {
            let isInDoubt: Bool = executor.state.calls[place.index].attempts.hadUnknownOutcome
            let outcome: CallOutcome =
                isInDoubt
                ? .unknown("the run ended before a person had found out") : .failed("the run ended without an answer")
            let end: RunEvent = .ended(place, outcome, spent: TokenUsage())
            executor.record(
                JournalEvent(end, details: CallDetails(mayHaveTakenEffect: isInDoubt)), marks: [.closesQuestion(place)])
        }
    }

    /// Stands in if the code has not reached a recorded step this time, or no longer has its undo.
    private static func missingUndo(of call: ToolCall) -> StepOrder {
        let name: String = "undo \(call.tool)"
        return StepOrder(
            AnyTool(name: name, description: name, effect: .unprotected(onUnknown: .askHuman)) { _, _ in
                throw ToolError.refused("this worker's code has not asked for the step \(call.tool) with its undo")
            })
    }
}
