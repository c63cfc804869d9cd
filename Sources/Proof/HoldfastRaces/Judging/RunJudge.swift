/// Compares the state, the errors and the answers of one run with those of the serial runs.
struct RunJudge {
    enum Flaw: Sendable, Equatable {
        case stuck
        case state
        /// The Redis key has no time to live, and has one after every serial order.
        case permanent(ServerKey)
        /// The caller has ended with an error, or has given up with an answer, that no serial order has.
        case failure(Racer)
        /// The state is that of a serial order, but the answers are not those of that order.
        case answers
        case lock(LockFlaw)

        /// A wrong state says more than such a flaw, so the search goes on to look for one.
        var isDeferred: Bool {
            switch self {
            case .failure, .answers, .lock: true
            case .stuck, .state, .permanent: false
            }
        }
    }

    /// With these statuses of HTTP a server says that it has refused a request because of another one.
    private static let conflictStatuses: Set<String?> = ["409", "412", "423", "429"]

    let run: RunRecord
    let baseline: Baseline

    var lockFlaw: LockFlaw? { LockJudge(run: run, baseline: baseline).flaw }

    /// The flaw of the run's outcome. A lock counts here only if it explains why the run has not ended.
    var flaw: Flaw? {
        if let key = permanentKey { return .permanent(key) }
        guard let state = run.state else {
            guard let lock = lockFlaw, lock.kind == .permanent else { return .stuck }
            return .lock(lock)
        }
        let fitting = explanations.filter { $0.run.state == state }
        if fitting.isEmpty { return .state }
        guard run.timeouts.isEmpty else { return nil }
        if let caller = Racer.allCases.first(where: hasFailedUnexpectedly) { return .failure(caller) }
        if isWorkInterrupted { return nil }
        return fitting.contains { hasAnswers(of: $0.run) } ? nil : .answers
    }

    /// The serial runs that may explain the run. A caller that has given up may be missing from them.
    var explanations: [(order: [Racer], run: RunRecord)] {
        let needed = Racer.allCases.filter { !mayBeAbsent($0) }
        return serialRuns.filter { needed.allSatisfy($0.order.contains) && $0.run.state?.error == nil }
    }

    private var serialRuns: [(order: [Racer], run: RunRecord)] {
        Baseline.orders.compactMap { order in baseline.runs[order].map { (order, $0) } }
            + (run.fault == .keyExpiry ? baseline.expiredRuns : [])
    }

    /// After these faults, a caller rightly finds work that is half done or gone.
    private var isWorkInterrupted: Bool { run.fault?.isCrash == true || run.fault == .keyExpiry }

    private var permanentKey: ServerKey? {
        guard isWorkInterrupted else { return nil }
        return run.ledger.named.first { key in
            guard key.server == .redis, run.ledger.left[key] == false else { return false }
            let usual = serialRuns.compactMap { $0.run.ledger.left[key] }
            return usual.isEmpty ? baseline.leases.contains(key) : usual.allSatisfy(\.self)
        }
    }

    // MARK: - Errors and answers

    private func hasDeadlocked(_ caller: Racer) -> Bool {
        run.commands(of: caller).contains { $0.answer?.isDeadlock == true }
    }

    private func isRefusal(_ result: PartResult) -> Bool {
        result.isRefusal == true || Self.conflictStatuses.contains(result.value)
    }

    private func hasFailedUnexpectedly(_ caller: Racer) -> Bool {
        guard let result = run.result(of: caller), !isRefusal(result) else { return false }
        guard result.error != nil else { return hasDeclined(caller) }
        let usual = serialRuns.flatMap(\.run.events).compactMap(\.result).filter { $0.error != nil }
        return hasDeadlocked(caller) || !usual.contains { $0.errorType == result.errorType }
    }

    /// Whether the caller has said in its answer that it has left its work undone.
    private func hasDeclined(_ caller: Racer) -> Bool {
        guard let result = run.result(of: caller), result.error == nil, let alone = baseline.runs[[caller]],
            result.value != alone.result(of: caller)?.value, !hasWritten(caller)
        else { return false }
        if isRefusal(result) { return true }
        // A server that answers 500 has not chosen to refuse.
        let isNew = !serialRuns.contains { $0.run.result(of: caller) == result }
        return isNew && result.value != "500" && !baseline.unsteady.contains(caller)
            && !writes(of: caller, in: alone).isEmpty && writes(of: caller, in: run).isEmpty
    }

    private func hasAnswers(of serial: RunRecord) -> Bool {
        Racer.allCases.allSatisfy { caller in
            guard let result = run.result(of: caller), result.error == nil, !hasDeclined(caller) else { return true }
            guard let usual = serial.result(of: caller), usual.error == nil else { return false }
            return usual.value == result.value || baseline.unsteady.contains(caller)
        }
    }

    // MARK: - Absence

    private func mayBeAbsent(_ caller: Racer) -> Bool {
        guard let result = run.result(of: caller) else { return run.fault == .crash }
        if run.fault == .retry, hasWrittenBeforeCrash(caller) { return false }
        return result.error == nil ? hasDeclined(caller) : !hasWritten(caller)
    }

    /// A retry that is refused because of its own first attempt tells its client that the work is done.
    private func hasWrittenBeforeCrash(_ caller: Racer) -> Bool {
        guard let crash = run.events.firstIndex(where: { $0.caller == caller && $0.isCrash }) else { return false }
        var attempt = run
        attempt.events = Array(run.events[..<crash])
        let locks = baseline.leases(in: run).union(baseline.locks(in: run))
        return attempt.committed(by: caller).contains { event in
            // A function of PostgreSQL does not tell what it has written.
            let isHidden = event.server == .postgres && event.command?.isOpaque == true
            return event.isWork(beside: locks) && (isHidden || !event.written.isEmpty)
        }
    }

    /// Whether the caller has written observed data as it does when it succeeds. If it then counted as absent, the loss
    /// of one of two equal updates would look right. Fewer writes may have raised a fence, and more may be an undo.
    private func hasWritten(_ caller: Racer) -> Bool {
        guard let alone = baseline.runs[[caller]] else { return false }
        let done = outline(of: caller, in: run)
        if !done.isEmpty, done == outline(of: caller, in: alone) { return true }
        // A silent caller runs beside the other one, so a single write may be credited to the wrong caller.
        guard run.silences.isEmpty else { return false }
        let written = writes(of: caller, in: run)
        return baseline.runs.values.contains { serial in
            guard let result = serial.result(of: caller), result.error == nil, !isRefusal(result) else { return false }
            let usual = writes(of: caller, in: serial)
            return written.contains { datum, verbs in
                let hasNewName = !serial.observation.data.contains(datum)
                let isSame = hasNewName ? usual.values.contains(verbs) : usual[datum] == verbs
                return isSame && (written.count >= usual.count || !run.observation.written.contains(datum))
            }
        }
    }

    /// The caller's commands and their statuses, which also cover writes that the search cannot recognise as such.
    private func outline(of caller: Racer, in run: RunRecord) -> [[String?]] {
        let leases = baseline.leases(in: run)
        return run.commands(of: caller).filter { $0.isWork(beside: leases) }.map {
            [$0.command?.verb, $0.answer?.status]
        }
    }

    /// The verbs of the caller's committed writes to each piece of data that `observe` names.
    private func writes(of caller: Racer, in run: RunRecord) -> [Datum: [String]] {
        let observed = run.observation.data.subtracting(baseline.leases(in: run).map(Datum.key))
        let usual = baseline.runs[[caller]]?.commands(of: caller).filter { !$0.change.changed.isEmpty } ?? []
        var writes: [Datum: [String]] = [:]
        for event in run.committed(by: caller) {
            guard let verb = event.command?.verb else { continue }
            // A write of the value that the rival has just written changes nothing.
            let same = usual.first { $0.command?.verb == verb && $0.answer?.status == event.answer?.status }
            let repeated = zip(event.data, same?.keys ?? []).filter { same?.change.changed.contains($1) == true }
            for datum in observed.intersection(event.written + repeated.map(\.0)) {
                writes[datum, default: []].append(verb)
            }
        }
        return writes
    }
}
