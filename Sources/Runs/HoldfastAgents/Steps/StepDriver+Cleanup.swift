import HoldfastRuntime

/// Makes the steps that code asks for while a cancellation unwinds it, such as those in `finally`.
///
/// Each has a position of its own behind those of the workflow, and before the undos. As after an undo, the run never
/// goes forward again.
extension StepDriver {
    struct Cleanup: Sendable {
        /// The recorded positions that the code has asked for in this execution.
        var claimed: Set<Int> = []
        var end: Instant?
    }

    static let lackOfCode: String = "any steps that clean up, because no worker had the run's code"
    /// No new step begins so long after the first.
    private static let cleanupTime: Duration = .seconds(60)

    /// - Returns: nil if the step is not made.
    package mutating func cleanUp(_ order: StepOrder) async -> StepResult? {
        switch halt {
        case .cancelled, .undoing, nil: executor.codeOutput.close()
        default: return nil
        }
        do {
            let result = try await makeCleanupStep(order)
            if halt == nil, executor.state.undoing != nil { stop(for: .undoing) }
            return result
        } catch {
            stop(for: error)
            return nil
        }
    }

    private mutating func makeCleanupStep(_ order: StepOrder) async throws(Halt) -> StepResult? {
        if !isCheck, executor.state.undoing == nil, executor.state.calls.cancellation == nil {
            do { executor.apply(try await executor.journal.poll()) } catch { throw .failed(error) }
        }
        guard let cause = causeOfUndo(RunEnd(.completed, reason: "")), cause.status == .cancelled else { return nil }
        if order.isQuestion || order.pause != nil || !order.awaitedEvents.isEmpty || order.tool.isDelegating {
            leftOut.append("the step \(order.tool.name), which would have waited after the cancellation")
            return nil
        }
        var wanted: ToolCall = order.call(at: executor.runtime.wallTime)
        (wanted.isCleanup, wanted.isUndoable) = (true, false)
        if let earlier = begunStep(withKeyOf: wanted) { return StepResult(earlier) }
        guard let position = recordedPosition(of: wanted) ?? plan(wanted, for: cause) else {
            leftOut.append("the step \(wanted.tool), which came too late after the cancellation")
            return nil
        }
        cleanup.claimed.insert(position)
        if !isCheck, position == executor.state.calls.steps.count - 1, executor.state.calls.open > 0 {
            let exit: RunExit?
            do { exit = try await executeCleanup(order) } catch { throw .failed(error) }
            if let exit { throw exit == .waiting ? .waits : .interrupted }
        }
        return StepResult(executor.state.calls.steps[position][0])
    }

    /// - Returns: how the worker leaves the run if the step cannot end now.
    private mutating func executeCleanup(_ order: StepOrder) async throws(RunError) -> RunExit? {
        source.orders = [order.order(for: executor.state.calls[0].wanted)]
        source.orders[0].mistake = source.orders[0].deadlock(executor.host.context)
        var calls: FixedCalls<StepState> = FixedCalls(orders: source.orders, width: 1)
        if case .left(let exit) = try await executor.execute(&calls) { return exit }
        try await executor.commit()
        return nil
    }

    /// A key has one step, whenever the code asks for it.
    private func begunStep(withKeyOf wanted: ToolCall) -> CallTable.Call? {
        let identity: RecordedSteps.Identity = RecordedSteps.Identity(wanted)
        guard identity.isKey else { return nil }
        let steps: [[CallTable.Call]] =
            Array(executor.state.forward) + cleanup.claimed.map { executor.state.calls.steps[$0] }
        return steps.joined().first { $0.attempts.count > 0 && RecordedSteps.Identity($0.wanted) == identity }
    }

    private func recordedPosition(of wanted: ToolCall) -> Int? {
        (executor.state.forward.count..<executor.state.firstUndo).first { position in
            !cleanup.claimed.contains(position)
                && RecordedSteps.Identity(executor.state.calls.steps[position][0].wanted)
                    == RecordedSteps.Identity(wanted)
        }
    }

    /// A recorded step that the code has not asked for may be this one with other arguments, so none is added then.
    private mutating func plan(_ wanted: ToolCall, for cause: RunEnd) -> Int? {
        let (first, position): (Int, Int) = (executor.state.forward.count, executor.state.calls.steps.count)
        let end: Instant = cleanup.end ?? executor.runtime.now.advanced(by: Self.cleanupTime)
        cleanup.end = end
        guard !isCheck, cleanup.claimed.count == position - first, executor.runtime.now < end else { return nil }
        var call: ToolCall = wanted
        if position == first { call.undoneFor = cause }
        closeQuestions()
        executor.record(.planned([call]))
        return position
    }
}
