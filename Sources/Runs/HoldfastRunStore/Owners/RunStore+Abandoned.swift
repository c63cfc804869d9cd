import HoldfastRedis

// A new run cancels its conversation's active run only if all of this holds:
//
// - A caller began to execute the active run, and did not choose an id with which it could come back. The id that
//   Holdfast derives for a web page's run counts as not chosen.
// - No process executes the active run, and no worker serves its name.
// - The active run has no open question, and no call that has begun without a recorded outcome.
// - The active run does not wait for a time or an event, has no step to undo, and has no child that is still going.

/// A caller that leaves a run without an id of its own choice, as a web server does when a tab is closed, cannot come
/// back for it. Without a worker, that run would keep its thread for good.
extension RunStore {
    static let abandonScript: RedisScript = RedisScript(
        ofRuns: "agent.abandon", parameters: "id entries data",
        contract: """
            Finds out whether a run is abandoned, or cancels it if it still is.

            - ARGV: prefix; id; to cancel it, the number of entries that the caller has read, and the data of the new
              entry.
            - Returns: 1 if the run is abandoned, else 0.
            Atomic: a run that somebody has taken, or whose journal has grown, is not cancelled.
            """,
        OwnerScripts.lua + RunLua.stop + """
            local id = $arg.id
            local known = record(run(id), $run.unnamed, $run.status, $run.stop, $run.queue, $run.job, $run.home,
              $run.agent, $run.entries)
            if not known.unnamed or known.stop or known.status ~= 'queued' and known.status ~= 'running' then
              return 0
            end
            -- A job that is not due yet is reserved for the caller that waits for the run.
            local due = tonumber(call('ZSCORE', $key.scheduled(known.queue), known.job))
            if due and due > NOW or select(2, owner(known.queue, known.job)) > 0 then return 0 end
            if isServed(known.home, known.agent) or call('SCARD', children(id)) > 0 then return 0 end
            if $arg.entries == known.entries then stop(id, $arg.data) end
            return 1
            """)

    /// Cancels a run whose id nobody has chosen, if no process executes or serves it and it leaves nothing to decide.
    package func cancelIfAbandoned(_ run: String) async throws(RunError) {
        func isAbandoned(_ more: [RedisArgument]) async throws(RunError) -> Bool {
            try await takeOver(Self.abandonScript, [RedisArgument(run)] + more, afterOutage: AgentRuns.attachedLease)?
                .integer == 1
        }
        guard try await isAbandoned([]) else { return }
        let journal: [RunEntry] = try await entries(of: run)
        // Only its own code can undo the steps of a workflow.
        guard journal.runKind?.isCode == true, !journal.haveUndoableSteps else { return }
        guard CallTable(journal).current.allSatisfy(\.canBeLeft) else { return }
        let event: RunEvent = .cancelled(reason: "its caller has left it, and its thread has got a new run", by: "")
        _ = try await isAbandoned([RedisArgument(journal.count), cipher.currentSealer().entry(event, of: run)])
    }
}

extension CallTable.Call {
    /// Whether the call has neither an open question nor an unknown outcome.
    fileprivate var canBeLeft: Bool {
        switch stage {
        case .ended: true
        case .asking: false
        // The steps with a role are an adapter's own, such as a request to a model.
        default: !mayHaveTakenEffect || wanted.role != nil
        }
    }
}
