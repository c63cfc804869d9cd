import HoldfastRedis

/// What the start of a fork does to its original, as ``RunChain/takeoverLua`` reads it.
enum PreparedTakeover: Sendable {
    /// The original is cancelled, if it has not ended. It has no undos that the fork would need.
    case cancellation(original: String)
    /// The original ends at once, unless it has changed since this record.
    /// `events` are those that the kept steps have not received.
    case end(Takeover, RunRecord, events: [RunEvent])
    /// The fork does not start, unless the same request has started it before.
    case refusal(original: String, String, isFinal: Bool)

    /// The request of the fork, if it differs from the given one.
    var request: RunRequest? { if case .end(let takeover, _, _) = self { takeover.request } else { nil } }

    func argument(for fork: String, _ sealer: Sealer) -> RedisArgument {
        func stored(_ event: RunEvent, of run: String) -> JSONValue {
            .string(sealer.entry(event.json.text, event.kind, of: run, event.json))
        }
        var members: [String: JSONValue]
        switch self {
        case .refusal(let original, _, _): members = ["original": .string(original), "entries": -1]
        case .cancellation(let original):
            let cancellation = RunEvent.cancelled(reason: "its fork \(fork) replaces it", by: "")
            members = ["original": .string(original), "cancellation": stored(cancellation, of: original)]
        case .end(let takeover, let record, let events):
            let cancellation = RunEvent.cancelled(reason: "the run \(fork) replaces its parent", by: "")
            members = [
                "original": .string(takeover.original), "entries": .integer(Int64(record.entries)),
                "wakes": .integer(Int64(record.wakes)), "owes": takeover.end.unfinished.note,
                "questions": .string(takeover.openQuestions.map(\.description).joined(separator: " ")),
                "cancellation": stored(cancellation, of: takeover.original),
                "lastData": stored(.finished(takeover.end), of: takeover.original),
            ]
            if takeover.end.successor != nil {
                members["events"] = .array(events.map { [.string($0.kind), stored($0, of: fork)] })
            }
        }
        return RedisArgument(JSONValue.object(members).text)
    }
}

extension AgentRuns {
    /// Nil unless the request is that of a fork, and its original might go on beside it.
    /// - Parameter store: The partition of the fork.
    func takeover(by id: String, _ request: RunRequest, in store: RunStore) async throws(RunError) -> PreparedTakeover?
    {
        guard let original = request.originals.last, let record = try await store.record(of: original),
            record.status != .completed || record.fork != nil
        else { return nil }
        let entries = try await store.entries(of: original)
        guard entries.runKind?.isCode == true else { return .cancellation(original: original) }
        let state = StepState(replaying: entries)
        let kept = request.steps?.count ?? 0
        if let reason = try await obstacleToFork(of: record, state, keeping: kept) {
            return .refusal(original: original, "the run \(original) cannot be forked: \(reason)", isFinal: true)
        }
        // Such a run never goes forward again.
        if record.fork != nil || state.undoing != nil { return nil }
        if record.isCancelled, !record.status.isOver {
            return state.hasUndo(within: .max) ? nil : .cancellation(original: original)
        }
        if record.status == .running, let step = state.runningEffect {
            let reason = "the run \(original) is in the middle of its step \(step): fork it when that has ended"
            return .refusal(original: original, reason, isFinal: false)
        }
        let earlierEnd: RunEnd? = if case .finished(let end)? = entries.last?.event { end } else { nil }
        var takeover = Takeover(of: original, state, earlierEnd: earlierEnd, isParked: record.isParked, by: id, request)
        try await effects.addDebts(ofChildrenOf: original, state, to: &takeover.end)
        state.addUnfinishedWork(to: &takeover.end, of: original) { _ in false }
        let ownSteps = state.forward.prefix(kept).dropFirst(state.request?.steps?.count ?? 0)
        return .end(takeover, record, events: entries.events(unreceivedBy: Array(ownSteps.joined())).map(\.event))
    }

    private func obstacleToFork(
        of record: RunRecord, _ state: StepState, keeping kept: Int
    ) async throws(RunError) -> String? {
        if let fork = record.fork {
            // A second fork would be a second owner of the undos, or of the run's place.
            return record.status == .completed || state.hasUndo(within: kept)
                ? "its fork \(fork) has replaced it, so fork that one" : nil
        }
        if state.takesBack(positions: kept) { return "it undoes steps that the fork would keep, so start a new run" }
        guard record.status.isOver, state.undoing == nil, let parent = record.parent,
            try await currentInfo(parent)?.status.isOver == false
        else { return nil }
        return "its parent \(parent) may resume it, so resume or fork that run"
    }
}
