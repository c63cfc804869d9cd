import HoldfastRuntime

/// Makes one run: it sets the state up, lets the callers take their steps, and observes the state.
struct RaceRun {
    enum Plan {
        /// These callers run one after the other.
        case serial([Racer])
        case interleaved(Interleaving)
    }

    /// A server that has not answered for so long is asked whether the request is blocked.
    private static let inspectionInterval: Duration = .milliseconds(5)

    private let plan: Plan
    private let search: RaceSearch
    private let locates: Bool
    private var record: RunRecord
    private var unstarted: [Racer]
    /// The keys that did not exist when the caller named them.
    private var newKeys: Set<ServerKey> = []

    private var proxy: Proxy { search.servers.proxy }
    private var inspector: ServerInspector { search.servers.inspector }
    private var runtime: any Runtime { search.servers.runtime }

    /// - Parameter locates: Whether the source line of each command is recorded.
    init(_ plan: Plan, in search: RaceSearch, locates: Bool) {
        self.plan = plan
        self.search = search
        self.locates = locates
        switch plan {
        case .serial(let order):
            unstarted = order
            record = RunRecord(schedule: Schedule([]))
        case .interleaved(let interleaving):
            unstarted = Racer.allCases
            record = RunRecord(schedule: Schedule(interleaving.steps))
        }
    }

    mutating func run() async throws -> RunRecord {
        if let error = try await perform(.setup).error { throw RaceError("setup has failed: \(error)") }
        let ended: Result<Bool, any Error> = await withTaskGroup(of: Void.self) { callers in
            let ended: Result<Bool, any Error>
            do { ended = .success(try await takeSteps(&callers)) } catch { ended = .failure(error) }
            record.events = await proxy.change { $0.finishRun() }
            callers.cancelAll()
            return ended
        }
        let expiring = Set(record.expiringKeys.joined())
        record.leases = expiring.subtracting(try await inspector.expiries(of: expiring).keys)
        if try ended.get() { record.state = try await perform(.observe) }
        // A caller that has failed may have left its lock taken.
        try await inspector.expire(search.baseline.leases)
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
        while let traffic = try await settle(until: deadline) {
            if case .serial(let order) = plan, order.count == 1, unstarted.isEmpty { try await noteExpiries(traffic) }
            guard let caller = choose(in: traffic) else { return true }
            let starts: Bool = unstarted.contains(caller)
            if starts, case .interleaved(let interleaving) = plan, interleaving.expires, unstarted.count == 1 {
                let keys: [ServerKey] = try await inspector.expire(search.baseline.runs[[caller.other]]?.leases ?? [])
                await proxy.change { $0.events.append(RunEvent(caller.other, .expired(keys))) }
            }
            let source: String? = locates && !starts ? await search.subject.source(of: caller) : nil
            await proxy.change { if starts || $0.active.contains(caller) { $0.step(caller, source: source) } }
            guard starts else { continue }
            unstarted.removeAll { $0 == caller }
            callers.addTask { [proxy, subject = search.subject] in
                let error: String? = await subject.perform(RacePart(caller)).error
                await proxy.change { $0.end(caller, error: error) }
            }
        }
        return false
    }

    private func ready(in traffic: Traffic) -> [Racer] {
        let running: [Racer] = Racer.allCases.filter { traffic.active.contains($0) && traffic.canStep($0) }
        guard case .serial = plan else { return running + unstarted }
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
    private mutating func settle(until deadline: Instant) async throws -> Traffic? {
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
            if !executing.isEmpty {
                if runtime.now >= inspection {
                    blocked.formUnion(try await findBlocked(executing))
                    inspection = runtime.now.advanced(by: Self.inspectionInterval * 2)
                    continue
                }
                lastBusy = runtime.now
                wakeUp = inspection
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

    /// Only keys that the caller has created can be its leases. One that it finds and deletes is data.
    private mutating func noteExpiries(_ traffic: Traffic) async throws {
        let named: Set<ServerKey> = traffic.events.last { $0.command != nil }?.keys ?? []
        let expiring: [ServerKey] = try await inspector.expiries(of: named.intersection(newKeys))
            .filter(\.value).map(\.key)
        record.expiringKeys.append((record.expiringKeys.last ?? []).subtracting(named).union(expiring))
        let next: Set<ServerKey> = traffic.turn.flatMap { traffic.nextCommand(of: $0) }?.keys ?? []
        let existing: [ServerKey: Bool] = try await inspector.expiries(of: next)
        newKeys.formUnion(next.subtracting(existing.keys))
    }
}
