extension AgentRuns {
    /// A request that continues from an earlier turn of a run.
    public struct Fork: Sendable {
        /// Start it under a new id.
        public let request: RunRequest
        /// The calls of the copied turns. Their effects remain and are not repeated.
        public let calls: [ToolCall]
    }

    /// Creates a request from the first turns of a run. If that run has not completed, the start of the request ends it
    /// for good, and the fork takes over the undos of the steps that it keeps. The fork of a parked workflow or of a
    /// child also gets its conversation, its parent and its events, and its id leads to the fork.
    ///
    /// The start waits up to 5 s for a step of the original whose effect is under way, and is then refused. It is also
    /// refused for a child that has ended while its parent goes on. If a fork has taken over the run's place or its
    /// undos, fork that fork to get a second one.
    ///
    /// - Parameters:
    ///   - step: How many turns of the model, or steps of a workflow, to copy.
    ///   - text: A message for the model after these turns. Nil lets it continue without one.
    /// - Throws: ``RunError``: `notFound`; `invalid` when the run has fewer turns, or continues from checkpoints;
    ///   `wrongState` when the run undoes the steps that the copy would keep.
    public func fork(_ run: String, at step: Int, saying text: String? = nil) async throws(RunError) -> Fork {
        let fork: Fork = try await copy(run, at: step, saying: text)
        Audit.record(.fork, run: run, ["step": "\(step)"])
        return fork
    }

    private func copy(_ run: String, at step: Int, saying text: String?) async throws(RunError) -> Fork {
        let entries = try await entries(of: run)
        guard case .created(var request)? = entries.first?.event else {
            throw .damaged("the journal does not begin with a request")
        }
        if entries.runKind?.isCode == true {
            guard text == nil else { throw .invalid("the run \(run) is a workflow, which reads no messages") }
            return try await copy(run, at: step, adding: [])
        }
        var limits = AgentLimits()
        (limits.turns, limits.toolCalls) = (.max, .max)
        var state = RunState(runID: run, limits: limits)
        copying: for entry in entries {
            switch entry.event {
            case .answered where state.step == step, .finished where state.step == step: break copying
            default: state.apply(entry)
            }
        }
        guard (0...state.step).contains(step) else {
            throw .invalid("the run \(run) has \(state.step) turns: it cannot be forked after turn \(step)")
        }
        try await effects.checkFork(of: run, at: step)
        let store: RunStore = try await store.holding(run)
        for id in state.attachmentIDs.reversed() {
            guard let attachment = try await store.attachment(id, of: run, thread: request.thread) else { continue }
            request.attachments = ([attachment] + request.attachments).newest
        }
        request.context.secrets = try await secrets(of: run)
        request.reads = try await store.reads(ofCopy: state.calls, in: request.thread)
        request.originals.append(run)
        request.detach()
        // Nobody has begun the run, so it has no messages yet. The copy begins as the run would.
        if state.loop.messages.isEmpty {
            request.input = [request.input, text ?? ""].filter { !$0.isEmpty }.joined(separator: "\n\n")
            return Fork(request: request, calls: [])
        }
        state.closeTurn("The result of this call is not known here.")
        request.opening = state.loop.messages
        request.input = text ?? ""
        return Fork(request: request, calls: state.loop.steps.flatMap(\.response.calls))
    }
}
