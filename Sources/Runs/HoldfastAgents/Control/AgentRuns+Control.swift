import HoldfastJobs
import HoldfastRedis

extension AgentRuns {
    /// Asks a run and all runs below it to end, and cancels their jobs that have not begun. Its worker lets the calls
    /// that have begun finish and records their outcomes; then the run is over. If its queue has no worker, this call
    /// ends a workflow that nobody executes and that has nothing to undo.
    ///
    /// - Returns: false when the run had already ended.
    /// - Throws: ``RunError``
    @discardableResult
    public func cancel(_ run: String, reason: String = "", by: String = "") async throws(RunError) -> Bool {
        try await cancel(run, reason: reason, by: by, isDeliberate: true)
    }

    /// - Parameter isDeliberate: False if the cancellation only follows from something else.
    @discardableResult
    func cancel(_ run: String, reason: String, by: String, isDeliberate: Bool) async throws(RunError) -> Bool {
        if let recorder = ClientCall.recorder {
            return try await recorder.record("run.cancel", ["run": .string(run)]) { _ in
                try await cancel(run, reason: reason, by: by, isDeliberate: isDeliberate)
            }
        }
        var found = try await store.holding(run).cancel(run, reason: reason, by: by, isDeliberate: isDeliberate)
        if found == nil, await relayFromOutboxes(run, holds: true) {
            found = try await store.holding(run).cancel(run, reason: reason, by: by, isDeliberate: isDeliberate)
        }
        guard let status = found else { throw Self.notFound(run) }
        if status.isOver { return false }
        Audit.record(.cancel, run: run, by: by)
        await endIfUnattended((try? await latest(of: run)) ?? run)
        return true
    }

    /// Continues a run that failed, was cancelled, or reached a limit, and the runs that it was waiting for. If an
    /// undo has failed, the run only continues to undo its steps. A run that waits for code that fits is offered to all
    /// workers again, and one that is parked for a server no longer waits for its turn to try.
    ///
    /// - Parameter turns: How many more answers the model may give.
    /// - Throws: ``RunError``: `notFound`, `threadBusy`, `store`; `wrongState`, also for a run that was undone.
    public func reopen(_ run: String, turns: Int = AgentLimits().turns, by: String = "") async throws(RunError) {
        if let recorder = ClientCall.recorder {
            return try await recorder.recordAct("run.reopen", ["run": .string(run)]) {
                try await reopen(run, turns: turns, by: by)
            }
        }
        if let reason = try await obstacleToResuming(latest(of: run)) { throw .wrongState(reason) }
        try await reactivate(run, turns: turns, by: by)
        // A run above records its undo before it cancels the live runs below, so one of the two sees the other.
        let newest = try await latest(of: run)
        guard let reason = try await obstacleAbove(newest), try await entries(of: newest).undoProgress == .notBegun
        else { return }
        try await cancel(newest, reason: reason, by: by, isDeliberate: false)
        throw .wrongState(reason)
    }

    /// Takes a run back to its failure, as its ``RunRecovery`` offers. The call is the operator's confirmation.
    package func rewind(_ run: String, by: String) async throws(RunError) {
        if let recorder = ClientCall.recorder {
            return try await recorder.recordAct("run.reopen", ["run": .string(run), "rewind": true]) {
                try await rewind(run, by: by)
            }
        }
        let newest = try await latest(of: run)
        try await reactivate(newest, by: by, rewinding: try await rewindOrder(for: newest, by: by))
    }

    /// Like ``reopen(_:turns:by:)``, for a caller that executes the run and so sees its end. The code of a run that was
    /// undone then fails as before, and the caller gets that error.
    package func reactivate(
        _ run: String, turns: Int = AgentLimits().turns, by: String, rewinding order: RewindOrder? = nil
    ) async throws(RunError) {
        try await effects.checkResumption(of: run)
        let reply: RedisReply = try await store.holding(run).reopen(
            run, with: .reopened(turns: turns, by: by), rewinding: order)
        switch (reply.array?.first?.text, reply.array?.last?.text ?? "") {
        case ("ok", _): Audit.record(.resume, run: run, by: by)
        case ("none", _): throw Self.notFound(run)
        case ("completed", _): throw .wrongState("the run \(run) has completed: start another one in its thread")
        case ("forked", let fork): throw .wrongState(Self.advice(on: run, forkedAs: fork))
        case ("live", let status): throw .wrongState("the run \(run) is \(status), and has not ended")
        case ("changed", _): throw .wrongState("the run \(run) has changed meanwhile: look at it again")
        case ("secrets", _):
            throw .wrongState(
                "the secrets of the run \(run) have expired in the archive: repeat its request with secrets, or give "
                    + "them to 'holdfast agent resume --secret'")
        case ("busy", let active): throw .threadBusy(thread: try await info(run)?.thread ?? "", run: active)
        default: throw .damaged("the store gave an unknown reply")
        }
    }

    /// Deletes an ended run and its journal. Its thread forgets it, but the journals of later runs keep what they have
    /// read; ``erase(_:patience:by:)`` deletes those too.
    ///
    /// - Throws: ``RunError``: `notFound`, `store`; `wrongState`, also if an undo may still need the run's record.
    public func delete(_ run: String) async throws(RunError) {
        if let recorder = ClientCall.recorder {
            return try await recorder.recordAct("run.delete", ["run": .string(run)]) { try await delete(run) }
        }
        let store: RunStore = try await store.holding(run)
        // The script is sent again if its reply is lost, and then finds no run.
        guard let record = try await store.record(of: run) else {
            // An earlier call may have failed at the archive.
            try await store.settleTombstones()
            throw Self.notFound(run)
        }
        if record.status.isOver, let keeper = try await effects.keeper(of: run) {
            throw .wrongState("the run \(run) is not deleted, because \(keeper.reason)")
        }
        for undo in record.status.isOver ? try await effects.undoRuns(of: run) : [] { try await delete(undo.id) }
        if record.status.isOver, let thread = record.thread { try await store.forget(run, in: thread) }
        let reply = try await store.remove(run)
        if reply.text != "ok", reply.text != "none" {
            throw .wrongState("the run \(run) is \(reply.text ?? ""): cancel it first")
        }
        Audit.record(.delete, run: run)
        // The index notices by itself only that the oldest runs are gone.
        _ = try? await store.listed([run])
        try await releaseCheckpoints(ofDeleted: record, in: store)
        try await store.settleTombstones()
    }
}
