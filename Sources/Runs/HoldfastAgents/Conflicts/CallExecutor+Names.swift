import HoldfastJobs
import HoldfastLocks
import HoldfastRuntime
import Synchronization

/// The executor's part in ``SharedNames``: it has writes checked, and closes claims.
extension CallExecutor {
    /// The names of a call. Nil if it has none, or if they are wrong, for which its attempt is refused.
    func names(of index: Int, _ order: CallOrder) -> CallNames? {
        guard !order.tool.rules.names.isEmpty else { return nil }
        let edited: JSONValue? = state.calls[index].approval.edited.flatMap { try? order.tool.parameters.checked($0) }
        return try? CallNames(named(index, order).tool.rules, edited ?? order.arguments, host.context)
    }

    /// The check that a call with an effect needs before an attempt. Nil for other calls.
    func check(of index: Int, _ order: CallOrder) -> WriteCheck? {
        guard order.tool.effect != .pure, order.mistake == nil, let names = names(of: index, order),
            !names.locked.isEmpty, let cluster = order.tool.lockNodes ?? host.nodes, let request = state.request
        else { return nil }
        let call: CallTable.Call = state.calls[index]
        let author: Author = state.calls.author(of: index)
        let compared = names.compared.map(\.text)
        let basis: ReadSet = state.calls.basis(of: index, for: compared).restricted(to: compared, author)
        // A check would find nothing to compare. Without it, the call shares a write with the end of the one before.
        if !names.needsCheck, basis.isEmpty, request.thread == nil, request.parent == nil, order.undoneStep == nil,
            !host.locks.hasTurn
        {
            return nil
        }
        let activation: RunJournal.Activation = journal.activation
        var holder: ClaimHolder = ClaimHolder(
            prefix: store.keys.prefix, run: run, place: state.calls.place(index), queue: activation.queue,
            job: activation.job, execution: activation.execution)
        holder.keyPlace = state.calls.keyPlace(of: index)
        let ownWrites: [LockName: [NameRead]]? = order.undoneStep.map { step in
            let pairs: [(LockName, [NameRead])] = names.writes.intersection(names.compared).compactMap { name in
                state.calls.writes.read(of: name.text, since: step).map { (name, [$0]) }
            }
            return Dictionary(uniqueKeysWithValues: pairs)
        }
        return WriteCheck(
            cluster: cluster, store: store, locks: host.locks, request: request, holder: holder, order: order,
            names: names, basis: basis, author: author, answer: state.calls.answer(of: index, order.answer),
            ownWrites: ownWrites, earlierClaims: call.observation?.write?.claims ?? [],
            isConflictAccepted: call.conflict == .accepted, mayBeUnderWay: state.calls.mayBeUnderWay(index, order.tool),
            rechecker: rechecker(for: index, order),
            wait: min(order.tool.lockWait, runtime.now.duration(to: deadline)))
    }

    /// Checks a call before a person is asked to permit it, and ends it if it is stale.
    /// - Returns: whether it has ended.
    mutating func refuseEarly(_ index: Int, _ order: CallOrder) async throws(RunError) -> Bool {
        if try await refuseEarlyByTags(index, order) { return true }
        guard let found = try await check(of: index, order)?.early() else { return false }
        note(found.observation, index)
        guard let conflict = found.conflict else { return false }
        try await refuse(index, order, conflict)
        return true
    }

    /// Records what a check has learnt although the call does not begin. The claims of earlier attempts stay.
    mutating func note(_ learnt: CallObservation, _ index: Int) {
        guard learnt != CallObservation() else { return }
        var observation: CallObservation = learnt
        observation.write = state.calls[index].observation?.write
        record(.observed(state.calls.place(index), observation))
    }

    /// The access of an attempt that has no check. A pure call may use the locks of the run's turn.
    func access(of index: Int, _ order: CallOrder) async -> CallAccess? {
        guard !order.tool.rules.names.isEmpty || restsOnTags(index, order) else { return nil }
        var turn: KeptLease?
        if order.tool.effect == .pure, let locked = names(of: index, order)?.locked, !locked.isEmpty {
            turn = await host.locks.borrowTurn(locked, for: state.calls.place(index))
        }
        return CallAccess(
            tool: order.tool.name, nodes: host.nodes, isDurable: true, kept: turn,
            usesTags: order.tool.rules.names.usesTags)
    }

    /// - Returns: the access of the attempt, if it may begin.
    mutating func apply(_ verdict: WriteCheck.Verdict, _ index: Int, _ order: CallOrder) async throws(RunError)
        -> CallAccess?
    {
        let place: CallPlace = state.calls.place(index)
        switch verdict {
        case .unchecked: return await access(of: index, order)
        case .passed(let observation, let access):
            record(.observed(place, observation))
            if access.isUnread, state.calls.caller == .model { UncheckedWrites.warn(ofUnread: order.tool.name) }
            if let doubt = observation.write.flatMap({ state.calls.doubtAboutCheck(of: $0, index, order) }) {
                access.findings.withLock { $0.warning = doubt }
                // A client in another language warns in its own way.
                if !order.tool.rules.mayOutliveAttempt { UncheckedWrites.warn(of: order.tool.name, doubt) }
            }
            return access
        case .stale(let conflict, let observation):
            note(observation, index)
            try await refuse(index, order, conflict)
            try await leave(index, order)
        case .blocked(let reason, let other, let obstacle):
            await host.locks.release(place)
            // The end of another run's call wakes this run, so its time matters only if that is lost.
            let pause: Int = min(other == nil ? 60 : 3600, 1 << min(state.calls[index].blockages, 12))
            let until: WallTime = runtime.wallTime.advanced(by: .seconds(pause))
            record(.blocked(place, Blockage(reason: reason, run: other, until: until, obstacle: obstacle)))
        }
        return nil
    }

    /// Ends a call for a conflict, or asks a person if it may have taken effect before.
    mutating func refuse(_ index: Int, _ order: CallOrder, _ conflict: Conflict) async throws(RunError) {
        if !replayRules.keepsOneRead, !state.calls.mayBeUnderWay(index, order.tool),
            let failure = state.calls.failure(ofRepeated: conflict, index, order)
        {
            try await note(state.calls.end(index, order, .failed(failure)), index)
        } else {
            record(conflict, index, order)
            try await note(state.calls.event(after: conflict, index, order), index)
        }
        guard case .failed(let message)? = state.calls[index].outcome else { return }
        let context: ToolContext = ToolContext(runID: run, step: state.calls.steps.count, index: index)
        host.observe(.toolFailed(state.calls[index].wanted, context, message: message))
    }

    /// Records the conflict with which an attempt or a child has ended, and returns the outcome of its call.
    /// - Parameter known: The conflict of which `message` tells. Nil if only the other side knows what was stale.
    mutating func outcome(
        ofConflict known: Conflict?, _ message: String, _ index: Int, _ order: CallOrder
    ) -> ToolOutcome {
        if let failure = known.flatMap({ state.calls.failure(ofRepeated: $0, index, order) }) {
            return .failed(failure)
        }
        let conflict: Conflict = known ?? serviceConflict(index, order)
        record(conflict, index, order)
        return .conflict(known == nil ? conflict.description : message)
    }

    private mutating func record(_ found: Conflict, _ index: Int, _ order: CallOrder) {
        var conflict = found
        conflict.isOfModel = order.readers != nil
        record(.conflicted(state.calls.place(index), conflict))
    }

    private func serviceConflict(_ index: Int, _ order: CallOrder) -> Conflict {
        let written: [String] = (names(of: index, order)?.writes ?? []).map(\.text)
        let stale: [(name: String, read: NameRead?)] = written.flatMap { name in
            [(name, nil)] + state.calls.reads(of: name, before: index, order).map { (name, $0) }
        }
        return Conflict(.service, stale)
    }

    /// Repeats the reads of the written names, so that they can be compared later although the run has written itself.
    /// A list is repeated only with a ``Recheck``. Nil if there are none.
    func digestsAfterWrite(_ attempt: AgentLoop.PlannedCall, _ order: CallOrder) -> (
        @Sendable () async -> [String: String]
    )? {
        let index: Int = attempt.context.index
        guard order.tool.effect != .pure, let lease = attempt.context.access?.kept?.lease else { return nil }
        let isCompared: Bool = order.undoneStep == nil && !order.tool.rules.names.isCommutative
        let rechecked: [(name: LockName, read: NameRead)] = (names(of: index, order)?.writes ?? []).flatMap { name in
            let reads = state.calls.reads(of: name.text, before: index, order)
            let others = reads.filter { isCompared && !$0.isRechecked && $0.prefix == nil }
            return (reads.filter(\.isRechecked) + others.suffix(ReadSet.mostRepeatedSources)).map { (name, $0) }
        }
        guard !rechecked.isEmpty else { return nil }
        let rechecker: Rechecker = rechecker(for: index, order)
        return { await rechecker.sightings(of: rechecked, under: lease).mapValues(\.digest) }
    }

    /// Closes the claims of a call that has ended, and frees its locks or keeps them as the run's turn.
    mutating func leave(_ index: Int, _ order: CallOrder) async throws(RunError) {
        guard !order.tool.rules.names.isEmpty else { return }
        let (call, place): (CallTable.Call, CallPlace) = (state.calls[index], state.calls.place(index))
        if call.outcome != nil { try await closeClaims(of: [index], on: order.tool.lockNodes) }
        if call.refusal != nil || order.tool.effect == .pure {
            await host.locks.keepTurn(after: place, for: order.tool.rules.names.turn)
        } else {
            await host.locks.release(place)
        }
    }

    /// Closes the claims of calls of the last position that cannot write any more. The journal has their ends first,
    /// because the next worker would otherwise repeat a call whose names are open to others.
    mutating func closeClaims(of indexes: [Int], on nodes: LockCluster? = nil) async throws(RunError) {
        let calls: [CallTable.Call] = indexes.map { state.calls[$0] }.filter { $0.observation?.write != nil }
        guard !calls.isEmpty, let cluster = nodes ?? host.nodes else { return }
        if journal.hasPending { try await commit() }
        for call in calls {
            guard let write = call.observation?.write else { continue }
            cluster.close(claims: write.claims, on: write.names, writer: call.mayHaveTakenEffect ? run : nil)
        }
    }

    func rechecker(for index: Int, _ order: CallOrder, tagged: [NameRead] = []) -> Rechecker {
        // A copy of all steps would make each later step copy them again.
        var steps: [String: Rechecker.Step] = [:]
        for name in names(of: index, order)?.locked ?? [] {
            for key in ReadSet.keys(of: name.text) { steps.merge(readingSteps[key] ?? [:]) { $1 } }
        }
        for id in tagged.map({ $0.id(for: ReadSet.tagKey) }) { steps[id] = readingSteps[ReadSet.tagKey]?[id] }
        return Rechecker(
            steps: steps, tools: order.readers ?? [:], context: context(of: index, order), mask: mask, runtime: runtime)
    }
}
