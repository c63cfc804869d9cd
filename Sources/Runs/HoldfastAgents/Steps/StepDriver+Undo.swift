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
        let finished: [UndoableStep] = executor.state.undoable
        end.hasUndone = true
        guard !finished.isEmpty else {
            noteUncertainSteps(&end)
            return nil
        }
        let first: Int = executor.state.firstUndo
        for (number, step) in finished.enumerated() {
            var order: StepOrder = source.undos[step.place]?(step.result) ?? Self.missingUndo(of: step.call)
            order.arguments = step.changedArguments ?? order.arguments
            if first + number == executor.state.calls.steps.count {
                var call: ToolCall = ToolCall(
                    id: "", tool: order.tool.name, arguments: step.changedArguments?.text ?? step.call.arguments)
                call.undoneFor = number == 0 ? end : nil
                closeQuestions()
                executor.record(.planned([call]))
            }
            if executor.state.calls.steps[first + number][0].outcome == nil {
                if try await stopWork(startedAt: step.place) { return .waiting }
                source.orders = [order.order(for: executor.state.calls[0].wanted)]
                source.orders[0].undoneStep = executor.state.calls[step.place].reusedPlace ?? step.place
                var calls: FixedCalls<StepState> = FixedCalls(orders: source.orders, width: 1)
                if case .left(let exit) = try await executor.execute(&calls) { return exit }
            }
            switch executor.state.calls.steps[first + number][0].outcome {
            case .failed(let message)?, .unknown(let message)?:
                let names: String = finished[number...].map(\.call.tool).joined(separator: ", ")
                let failure: String = "Not undone: \(names). Resume the run to try again. The undo failed: \(message)"
                let cause = end
                end = RunEnd(.failed, reason: "\(end.reason)\n\(failure)")
                end.hasUndone = true
                // The child lists its own debt, and its parent must not take the decision for a bug.
                if executor.state.request?.parent != nil {
                    end.isDecided = cause.isDecisionForOthers
                    end.errorTypes = cause.errorTypes
                }
                for step in finished[..<number] { end.unfinished += try await remainingWork(startedAt: step.place) }
                return nil
            case .succeeded?, nil: break
            }
        }
        end.reason += "\nUndone: \(finished.map(\.call.tool).joined(separator: ", "))."
        noteUncertainSteps(&end)
        for step in finished {
            end.unfinished += try await remainingWork(startedAt: step.place)
        }
        return nil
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
            let isInDoubt: Bool = executor.state.calls[place.index].hadUnknownOutcome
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
