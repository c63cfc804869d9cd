import HoldfastRuntime

/// Makes one run: it sets the state up, lets the callers take their steps, and observes the state.
struct RaceRun {
    enum Plan {
        /// These callers run one after the other.
        case serial([Racer], SerialExpiry? = nil)
        case interleaved(Interleaving)
        /// A serial run that holds renewals, to learn for which of them a caller waits.
        case probe([Racer])
    }

    /// The expiry of a Redis key while no caller is in the middle of its work on it.
    struct SerialExpiry {
        /// The place of the Redis key in ``KeyLedger/named``.
        let place: Int
        let endedCallers: Int
    }

    /// The next step waits so long for the late threads of a round. This chooses an order, and never a verdict.
    private static let longestRound: Duration = .milliseconds(250)
    /// A server that has not answered for so long is asked whether the request is blocked.
    private static let inspectionInterval: Duration = .milliseconds(5)

    let search: any SearchContext
    var record: RunRecord
    var unstarted: [Racer]
    /// Whether a caller starts only when the other one has ended.
    var isSerial: Bool
    var serialExpiry: SerialExpiry?
    private(set) var interleaving: Interleaving?
    private let locates: Bool
    private var isProbe: Bool = false
    /// The last round whose late threads did not come.
    private var abandonedRound: Int?

    var proxy: Proxy { search.servers.proxy }
    var inspector: ServerInspector { search.servers.inspector }
    private var runtime: any Runtime { search.servers.runtime }

    init(_ plan: Plan, in search: any SearchContext, locates: Bool) {
        self.search = search
        self.locates = locates
        switch plan {
        case .serial(let order, let expiry):
            isSerial = true
            serialExpiry = expiry
            unstarted = order
            record = RunRecord(schedule: Schedule([]))
        case .interleaved(let interleaving):
            isSerial = interleaving.isSecond
            self.interleaving = interleaving
            unstarted = interleaving.isSecond ? [interleaving.first.other, interleaving.first] : Racer.allCases
            record = RunRecord(schedule: Schedule(interleaving.isSecond ? [] : interleaving.steps))
        case .probe(let order):
            isSerial = true
            isProbe = true
            unstarted = order
            record = RunRecord(schedule: Schedule([]))
        }
    }

    mutating func run() async throws -> RunRecord {
        // An earlier search may have been cancelled in the middle of a fault.
        try await inspector.restoreNodes()
        if let error = try await perform(.setup).error { throw RaceError("setup has failed: \(error)") }
        let ended: Result<Bool, any Error> = await withTaskGroup(of: Void.self) { callers in
            let ended: Result<Bool, any Error>
            do { ended = .success(try await takeSteps(&callers)) } catch { ended = .failure(error) }
            record.timeouts = proxy.traffic.timeouts
            record.hasRenewal = proxy.traffic.renewals.hasPassedOne
            record.events = proxy.traffic.events
            let outdated = search.baseline.uniqueLockCommands(of: record)
            record.events = await proxy.change { traffic in
                traffic.outdated.formUnion(outdated)
                return traffic.finishRun()
            }
            callers.cancelAll()
            return ended
        }
        try await inspector.restoreNodes()
        try await expireSerially(after: record.events)
        let copies = try await inspector.copies(of: record.ledger.named)
        record.ledger.finish(with: copies, nodeCount: search.servers.nodeCount)
        if try ended.get() {
            await proxy.change { $0.observation = Observation() }
            record.state = try await perform(.observe)
            record.observation = await proxy.change { $0.observation.take() } ?? Observation()
        }
        // A caller that has failed may have left its lock taken.
        try await inspector.expire(search.baseline.leases(in: record))
        try await inspector.remove(search.baseline.locks(in: record))
        return record
    }

    private func perform(_ part: RacePart) async throws -> PartResult {
        let subject: any RaceSubject = search.subject
        let result: Raced<PartResult> = await runtime.race(until: runtime.now.advanced(by: search.options.timeout)) {
            await subject.perform(part)
        }
        try Task.checkCancellation()
        if let refusal = proxy.traffic.refusal { throw refusal }
        guard !result.isLate else {
            throw RaceError("\(part) did not end within the timeout. It may wait for a transaction that was left open")
        }
        return result.value
    }

    /// - Returns: Whether all callers have ended in time.
    private mutating func takeSteps(_ callers: inout TaskGroup<Void>) async throws -> Bool {
        let deadline: Instant = runtime.now.advanced(by: search.options.timeout)
        var fault = interleaving?.fault
        var sent: (event: Int, before: KeyCopies)?
        while let traffic = try await settle(until: deadline) {
            if let sent = sent.take() {
                try await noteChange(of: sent.event, since: sent.before, in: traffic)
                continue
            }
            let step = record.schedule.taken.count
            if let interleaving, interleaving.isFaultDue(after: record.schedule.taken), let due = fault.take() {
                try await inject(due, into: interleaving.first, until: deadline)
                continue
            }
            if let interleaving, interleaving.losesReply, step == interleaving.lead, !record.hasLostReply {
                await loseReply(of: interleaving.first)
            }
            if record.hasLostReply, let result = traffic.events.last?.result, result.error == nil { unstarted = [] }
            if record.hasLostReply {
                _ = try await search.subject.passTime(isLate: traffic.events.last?.result?.error != nil)
            }
            if record.isRepeatedEarly { try await followEarlyRepetition(in: traffic) }
            guard let caller = choose(in: traffic) else { return true }
            if unstarted.contains(caller) {
                await start(caller, in: &callers)
                continue
            }
            let keys = traffic.nextCommand(of: caller)?.keys ?? []
            record.ledger.name(keys)
            try await expireSerially(after: traffic.events)
            let before = try await inspector.copies(of: keys)
            let source = locates ? await search.subject.source(of: caller) : nil
            let reach = step + 1 == interleaving?.lead ? interleaving?.reach : nil
            record.eventOfStep[step] = await proxy.change { traffic in
                guard traffic.active.contains(caller), traffic.canStep(caller) else { return nil }
                traffic.step(caller, source: source, reach: reach)
                return traffic.events.last?.keys == keys ? traffic.events.count - 1 : nil
            }
            sent = keys.isEmpty ? nil : record.eventOfStep[step].map { ($0, before) }
        }
        return false
    }

    private mutating func start(_ caller: Racer, in callers: inout TaskGroup<Void>) async {
        unstarted.removeAll { $0 == caller }
        await proxy.change { $0.step(caller, source: nil) }
        callers.addTask { [proxy, subject = search.subject] in
            let result = await subject.perform(RacePart(caller))
            await proxy.change { $0.end(caller, with: result) }
        }
    }

    private func ready(in traffic: Traffic) -> [Racer] {
        let running: [Racer] = Racer.allCases.filter { traffic.active.contains($0) && traffic.canStep($0) }
        guard isSerial else { return running + unstarted }
        return traffic.active.isEmpty ? Array(unstarted.prefix(1)) : running
    }

    private mutating func choose(in traffic: Traffic) -> Racer? {
        let ready: [Racer] = ready(in: traffic)
        let polling: [Racer] = ready.filter { caller in
            guard ready.count > 1, let next = traffic.nextCommand(of: caller)?.command else { return false }
            return search.baseline.isPolling(caller, with: next, after: traffic.events)
        }
        if !polling.isEmpty, record.stepsUntilPolling == nil { record.stepsUntilPolling = record.schedule.taken }
        return record.schedule.choose(from: ready, retrying: polling)
    }

    /// Waits until no caller and no server works, and until a caller can take a step or all have ended.
    /// - Returns: Nil at the deadline.
    mutating func settle(until deadline: Instant) async throws -> Traffic? {
        var blocked: Set<Int> = []
        var lastBusy: Instant = runtime.now
        var inspection: Instant = lastBusy.advanced(by: Self.inspectionInterval)
        let began: Instant = lastBusy
        while runtime.now < deadline {
            try Task.checkCancellation()
            proxy.changed.reset()
            let traffic: Traffic = proxy.traffic
            if let refusal = traffic.refusal { throw refusal }
            let outstanding: [Traffic.Outstanding] = traffic.outstanding
            let executing: [Traffic.Outstanding] = outstanding.filter { !blocked.contains($0.request.number) }
            let working: Racer? = Racer.allCases.first { caller in
                traffic.active.contains(caller) && !traffic.silent.contains(caller) && !traffic.canStep(caller)
                    && !outstanding.contains { $0.request.owner == caller }
            }
            var wakeUp: Instant = deadline
            if let renewal = traffic.probedRenewal {
                // A wrong guess only makes a step of a timer's renewal. This chooses an order, and never a verdict.
                let place: CodePlace = place(of: renewal.caller, in: traffic)
                wakeUp = lastBusy.advanced(by: search.baseline.longestSilence(at: place))
                if renewal.isInBackground || runtime.now >= wakeUp {
                    if !renewal.isInBackground { record.awaitedRenewals.insert(renewal.verb) }
                    await proxy.change { $0.endProbe(of: renewal.verb) }
                    lastBusy = runtime.now
                    continue
                }
            } else if !executing.isEmpty {
                if runtime.now >= inspection {
                    blocked.formUnion(try await findBlocked(executing))
                    inspection = runtime.now.advanced(by: Self.inspectionInterval * 2)
                    continue
                }
                lastBusy = runtime.now
                wakeUp = inspection
            } else if traffic.isCutting {
                lastBusy = runtime.now
            } else if let round = traffic.incompleteRound(of: search.servers.nodeCount), round != abandonedRound {
                wakeUp = lastBusy.advanced(by: Self.longestRound)
                if runtime.now >= wakeUp { abandonedRound = round }
            } else if let working, ready(in: traffic).contains(working.other) {
                let place: CodePlace = place(of: working, in: traffic)
                wakeUp = lastBusy.advanced(by: search.baseline.longestSilence(at: place))
                if runtime.now >= wakeUp { await noteSilence(at: place) }
            } else if traffic.active.isEmpty || !ready(in: traffic).isEmpty {
                if let place = traffic.turn.map({ place(of: $0, in: traffic) }) {
                    record.pauses[place] = max(record.pauses[place] ?? .zero, began.duration(to: runtime.now))
                }
                return traffic
            }
            await proxy.changed.wait(until: min(wakeUp, deadline), runtime)
        }
        return nil
    }

    /// - Returns: The numbers of the requests that wait for another client.
    private func findBlocked(_ requests: [Traffic.Outstanding]) async throws -> [Int] {
        var numbers: [Int] = []
        for outstanding in requests where try await inspector.isBlocked(outstanding) {
            numbers.append(outstanding.request.number)
            if let event = outstanding.request.event { await proxy.change { $0.events[event].wasBlocked = true } }
        }
        return numbers
    }

    private func place(of caller: Racer, in traffic: Traffic) -> CodePlace {
        let last: RunEvent? = traffic.events.last { $0.caller == caller && $0.command != nil }
        return CodePlace(caller: caller, signature: last?.command?.signature)
    }

    private mutating func noteSilence(at place: CodePlace) async {
        record.silences.insert(place)
        await proxy.change { traffic in
            guard traffic.active.contains(place.caller), !traffic.canStep(place.caller) else { return }
            traffic.silent.insert(place.caller)
            traffic.events.append(RunEvent(place.caller, .fellSilent))
        }
    }

    private mutating func noteChange(of place: Int, since before: KeyCopies, in traffic: Traffic) async throws {
        let event = traffic.events[place]
        guard let command = event.command else { return }
        let after = command.isRead ? before : try await inspector.copies(of: event.keys)
        let change = record.ledger.apply(event, before: before, after: after)
        let baseline = search.baseline
        let taken = baseline.leases(of: event.caller, in: record).intersection(change.changed).filter { key in
            let granted = (after[key]?.count ?? 0) - (before[key]?.count ?? 0)
            return key.server == .redis || key.server.isNode && 2 * granted > search.servers.nodeCount
        }
        // The last argument of Holdfast's scripts is the node's run id, which both callers send.
        let owner =
            event.server == .lockNode
            ? command.longValues.filter { !command.text.hasSuffix($0) }
            : baseline.hasPrivateOwners ? command.longValues : []
        await proxy.change { [releases = baseline.releases, awaited = baseline.awaitedRenewals, isProbe] traffic in
            traffic.events[place].change = change
            traffic.renewals.releases = releases
            traffic.renewals.awaited = awaited
            traffic.renewals.isProbing = isProbe
            for key in taken { traffic.renewals.held[event.caller, default: [:]][key] = owner }
            for key in event.keys where releases.contains(command.verb) {
                traffic.renewals.held[event.caller]?[key] = nil
            }
            traffic.passRenewals()
        }
    }
}
