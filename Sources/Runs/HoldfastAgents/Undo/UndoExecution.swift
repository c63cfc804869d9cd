import HoldfastRuntime

/// The steps of the run that carries out an ``UndoPlan``.
///
/// The runs that an effect has started are cancelled first, so that none acts after the undo. If the effect then stays,
/// they are resumed.
struct UndoExecution {
    /// The run waits, or cannot go on in this worker.
    private struct Halted: Error {}

    let effects: Effects
    let steps: SerialSteps
    /// The operator.
    let by: String
    var report = UndoReport()

    mutating func carryOut(_ orders: [UndoOrder], on driver: inout StepDriver) async -> RunEnd {
        for order in orders {
            if let reason = order.skipped {
                report.omit(order, because: reason, isFailure: false)
            } else {
                do { try await undo(order, on: &driver) } catch { return SerialSteps.halted }
            }
            if order.stopsPlan == true, !report.omitted.isEmpty { break }
        }
        return await steps.finish(RunEnd(.completed, reason: "completed", text: report.json.text), on: &driver)
    }

    private mutating func undo(_ order: UndoOrder, on driver: inout StepDriver) async throws(Halted) {
        let cancels = order.cancels ?? []
        for run in cancels {
            _ = try await perform("cancel", ["run": .string(run)], on: &driver) { [runs = effects.runs] in
                do throws(RunError) {
                    try await runs.cancel(run, reason: "an operator undoes \(order.effect)", by: UndoOrder.runName)
                } catch {
                    guard case .notFound = error else { throw error }
                    return .null
                }
                throw ToolWait.run(run)
            }
        }
        let subject: JSONValue = ["effect": .string(order.effect)]
        let result = try await perform("undo \(order.tool)", subject, on: &driver) { [effects, by] in
            try await effects.startUndo(order, by: by)
        }
        if order.cancels != nil {
            _ = try await perform("record", subject, on: &driver) { [effects] in try await effects.recordUndo(order) }
        }
        guard let reason = result.reasonToSkip else { return report.undone.append(order.effect) }
        var losses = (order.parts ?? []).filter(report.undone.contains).map { "its part \($0) is undone" }
        for run in cancels {
            // After an undo that may have acted, the run must not act as if the effect had stayed.
            if !result.details.mayHaveTakenEffect, try await resume(run, on: &driver) { continue }
            losses.append("its run \(run) stays cancelled")
        }
        let isFailure = result.conflict == nil || !losses.isEmpty
        report.omit(order, because: ([reason] + losses).joined(separator: "; "), isFailure: isFailure)
    }

    private func resume(_ run: String, on driver: inout StepDriver) async throws(Halted) -> Bool {
        let result = try await perform("resume", ["run": .string(run)], on: &driver) { [runs = effects.runs, by] in
            guard try await runs.info(runs.latest(of: run))?.status == .cancelled else { return .null }
            do throws(RunError) { try await runs.reopen(run, by: by) } catch {
                if case .store = error { throw error }
                throw ToolError.refused("\(error)")
            }
            return .null
        }
        return result.reasonToSkip == nil
    }

    /// Makes a step that no switch holds and no list shows. It is repeated after an error of the store.
    private func perform(
        _ name: String, _ arguments: JSONValue, on driver: inout StepDriver,
        _ body: @escaping @Sendable () async throws -> JSONValue
    ) async throws(Halted) -> StepResult {
        var tool = AnyTool.delegating(
            name: name, description: "", parameters: .verbatim(["type": "object"]),
            effect: .unprotected(onUnknown: .fail)
        ) { _, _ in try await body() }
        tool.rules.startsRun = true
        guard let result = await steps.perform(StepOrder(tool, arguments), on: &driver) else { throw Halted() }
        return result
    }
}

extension Effects {
    private func effect(of order: UndoOrder) async throws(RunError) -> RecordedEffect? {
        let all = try await effects(of: AgentRuns.run(ofCall: order.effect) ?? "", isWhole: true)
        return try await completed(all.filter { $0.id == order.effect }).first
    }

    /// Starts or resumes the one run that undoes an effect.
    /// - Throws: `ToolWait` for that run, unless the effect is undone already.
    fileprivate func startUndo(_ order: UndoOrder, by: String) async throws -> JSONValue {
        var restored: [String: NameRead] = [:]
        for (name, undo) in order.restoredBy {
            restored[name] = try await effects(of: undo).first { $0.state == .done }?.writtenVersions[name]
        }
        let found = try await effect(of: order)
        if found?.state == .undone { return .null }
        guard let effect = found, effect.state == .done, let request = effect.undoRequest(restored: restored) else {
            throw ToolError.refused("its run was deleted or has changed since the dry run")
        }
        if let remainder = try await account(startedBy: effect).remainder { throw ToolError.refused(remainder) }
        // The run of another plan may be quicker in each of these two calls.
        var isNew = false
        do { isNew = try await runs.start(request, id: effect.undoRun, by: by).isNew } catch {
            guard case .otherRequest = error else { throw error }
        }
        guard let known = try await runs.info(effect.undoRun), known.agent == request.agent else {
            try await mark(effect.place, of: effect.run, as: .failed)
            throw ToolError.refused("another run has the id of its undo: delete \(effect.undoRun), and undo it again")
        }
        try await mark(effect.place, of: effect.run, as: .begun)
        if !isNew, known.status.isOver, known.status != .completed {
            do { try await runs.reactivate(effect.undoRun, by: by) } catch {
                guard case .wrongState = error else { throw error }
            }
        }
        throw ToolWait.run(effect.undoRun)
    }

    /// Copies the end of an undo to the effect's own run.
    fileprivate func recordUndo(_ order: UndoOrder) async throws -> JSONValue {
        guard let effect = try await effect(of: order) else { return .null }
        if effect.undoMark == .done {
            try await mark(effect.place, of: effect.run, as: .done)
            try await runs.store.settle(UnfinishedWork.key(ofEffect: effect.id))
        } else if effect.undoMark == .begun, try await runs.info(effect.undoRun)?.status.isOver == true,
            try await effects(of: effect.undoRun).isEmpty
        {
            try await mark(effect.place, of: effect.run, as: .failed)
        }
        return .null
    }
}
