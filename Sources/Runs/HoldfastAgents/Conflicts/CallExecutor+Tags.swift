import HoldfastLocks
import HoldfastRuntime
import HoldfastValues

/// The executor's part in what a call finds out while it runs: its tags, and the names that a function gives.
extension CallExecutor {
    /// Nil for a call whose tool can check nothing, and that rests on no strict read.
    func storeCheckedWrite(_ attempt: AgentLoop.PlannedCall, _ order: CallOrder) -> StoreCheckedWrite? {
        let index: Int = attempt.context.index
        guard order.tool.effect != .pure, attempt.context.access != nil else { return nil }
        let call: CallTable.Call = state.calls[index]
        let basis = taggedBasis(index, order)
        // An interrupted attempt may have started its job already, and this one must find it.
        if order.tool.isDelegating, basis == nil || call.attempts.series.interruptions > 0 { return nil }
        let isCompared: Bool = order.undoneStep == nil && call.conflict != .accepted
        let compared: Set<LockName> = isCompared ? names(of: index, order)?.compared ?? [] : []
        return StoreCheckedWrite(
            locks: host.locks, nodes: order.tool.lockNodes ?? host.nodes, order: order,
            place: state.calls.place(index), basis: basis,
            declared: compared.flatMap { name in
                state.calls.reads(of: name.text, before: index, order).map { (name, $0) }
            },
            rechecker: basis?.rechecker ?? rechecker(for: index, order),
            wait: min(order.tool.lockWait, runtime.now.duration(to: deadline)))
    }

    /// Whether the call is compared with tagged reads: by its own tool, or because they are strict.
    func restsOnTags(_ index: Int, _ order: CallOrder) -> Bool {
        guard order.tool.effect != .pure, order.undoneStep == nil, state.calls[index].conflict != .accepted,
            let request = state.request
        else { return false }
        return order.tool.rules.names.usesTags && !order.tool.isDelegating
            || state.calls.mayHaveStrictReads(index, order, request) && state.calls.followsStrictRule(index, order)
    }

    private func taggedBasis(_ index: Int, _ order: CallOrder) -> TaggedBasis? {
        guard restsOnTags(index, order), let request = state.request else { return nil }
        let author = state.calls.author(of: index)
        let reads = order.repeaters.isEmpty ? [] : state.calls.reads(of: ReadSet.tagKey, before: index, order)
        return TaggedBasis(
            store: store, request: request, order: order,
            known: state.calls.basis(of: index, for: [ReadSet.tagKey]).restricted(to: [ReadSet.tagKey], author),
            author: author, answer: state.calls.answer(of: index, order.answer),
            waived: state.calls.waivedReads(of: index), rechecker: rechecker(for: index, order, tagged: reads))
    }

    /// Like ``refuseEarly(_:_:)``, for tagged reads. After an outage the person is asked, and the attempt is checked.
    mutating func refuseEarlyByTags(_ index: Int, _ order: CallOrder) async throws(RunError) -> Bool {
        guard let basis = taggedBasis(index, order) else { return false }
        let (reads, inherited) = try await basis.reads()
        if let conflict = Conflict(unreadAmong: reads, order.tool.rules.names, arguments: order.arguments) {
            try await refuse(index, order, conflict)
            return true
        }
        guard let verdict = try? await basis.verdict(StrictRule(reads)), verdict != .passes, !Task.isCancelled else {
            return false
        }
        var observation = CallObservation()
        observation.inherit(tagged: inherited, stale: verdict.sources)
        note(observation, index)
        if try await escalate(verdict, index, order) { return true }
        switch verdict {
        case .passes: break
        case .uncheckable(let obstacle): try await note(state.calls.end(index, order, .failed(obstacle.message)), index)
        case .refused(let conflict, _): try await refuse(index, order, conflict)
        }
        return true
    }

    /// Asks an operator if the call's author cannot get past this verdict. Otherwise records the results that it shows.
    /// - Returns: whether the call now waits for the operator.
    mutating func escalate(
        _ verdict: StrictRule.Verdict, _ index: Int, _ order: CallOrder
    ) async throws(RunError) -> Bool {
        if let (question, remedy) = state.calls.question(insteadOf: verdict, index, order) {
            let message = "\(order.tool.name) waits for an operator, because a read stops it. \(remedy)"
            UncheckedWrites.warn(of: "reads of \(order.tool.name)", message)
            try await pause(index, with: question)
            return true
        }
        if case .refused(_, let refreshed) = verdict {
            var observation = CallObservation()
            observation.refresh(refreshed)
            note(observation, index)
        }
        return false
    }

    /// The order with the names that its function has given.
    func named(_ index: Int, _ order: CallOrder) -> CallOrder {
        guard order.tool.rules.names.given.function != nil else { return order }
        guard let step = order.undoneStep, order.tool.rules.names.given.isOfUndoneStep else {
            return order.named(by: state.calls[index].nameValues)
        }
        var undo: CallOrder = order
        undo.tool.rules.names.writes = (state.calls[step].observation?.writtenNames ?? []).map { "\($0)" }
        return undo
    }

    /// Calls the function that gives a call's names, unless the journal has them. Its error ends the call.
    /// - Returns: false if the worker has cut it off.
    mutating func findNames(_ index: Int, _ order: CallOrder) async throws(RunError) -> Bool {
        let (call, given): (CallTable.Call, NameArguments) = (state.calls[index], order.tool.rules.names.given)
        let mayBeUnderWay: Bool = state.calls.mayBeUnderWay(index, order.tool)
        guard let function = given.function, !given.isOfUndoneStep, call.nameValues == nil, call.outcome == nil,
            mayBeUnderWay || !call.isWithdrawn
        else { return true }
        let raced = await runtime.race(until: min(runtime.now.advanced(by: order.tool.timeLimit), deadline)) {
            [context = context(of: index, order)] () async -> Result<[String: JSONValue], any Error> in
            do { return .success(try await function.values(context)) } catch { return .failure(error) }
        }
        if Task.isCancelled { return false }
        let mistake: String?
        var observation: CallObservation = call.observation ?? CallObservation()
        switch raced.value {
        case .success(let values):
            observation.nameValues = values
            mistake = order.named(by: values).deadlock(host.context)
        case .failure(let error):
            observation.nameValues = [:]
            mistake = "its names are not known: \(raced.isLate ? "no answer in time" : mask.masked("\(error)"))"
        }
        // Only a run of an earlier release has a call that is under way without its names. Its attempt is refused.
        if let mistake, !mayBeUnderWay {
            try await note(state.calls.end(index, order, .failed(mistake)), index)
        } else {
            record(.observed(state.calls.place(index), observation))
            remember(reading: order, state.calls[index])
        }
        return true
    }
}
