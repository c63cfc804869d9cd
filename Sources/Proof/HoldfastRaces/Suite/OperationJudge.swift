import HoldfastTerminal

// The rules:
//
// The search makes the runs with one switch, those in which a lease expires, and the crashes. It leaves out switches
// before reads of data that the operation never writes. A finding counts only if a second run of its interleaving has
// it too.
//
// - rows, Redis keys and files: right if they are as after two calls in a row. A call may be missing if it has written
//   nothing, or has refused without making all its writes.
// - effects: right if none is more frequent than in two calls in a row. One whose harm is unknown leaves no verdict.
// - answers: right if no more calls succeed than in a row. To delete a thing twice is no harm.
// - errors: right if a serial run has the same class. The statuses 502 to 504, Celery's `Retry`, a task's failure to
//   get a lock, and errors after an expired lease are refusals.
// - after a crash or a lost reply: right if data and effects are those of one call.
//
// After a finding about data, one more call shows whether later calls fail.

/// A run of two calls, with what it has changed.
struct OperationRun: Sendable {
    let record: RunRecord
    /// Nil if the callers did not end in time.
    let outcome: Outcome?
    /// The lines of the application, by the sources of the events.
    let sites: [String: CodeSite]

    func site(of event: RunEvent?) -> CodeSite? { event?.source.flatMap { sites[$0] } }

    func site(ofWriteTo table: String) -> CodeSite? { site(of: firstWrite(to: table).map { record.events[$0] }) }

    /// Whether the second caller only repeats the first one.
    var isRepetition: Bool { record.fault == .crash || record.hasLostReply }

    var fault: Cause.Fault? { record.hasLostReply ? .lostReply : record.fault.map { $0.isCrash ? .crash : .expiry } }

    /// The place of that write among the events.
    func firstWrite(to table: String) -> Int? {
        record.events.firstIndex { event in
            guard table.hasPrefix(FileChange.prefix) else {
                return event.written.contains { $0.title.lowercased() == table.lowercased() }
            }
            return event.command?.effect == .write && ["open", "remove"].contains(event.command?.verb)
        }
    }
}

/// Compares a run with one call and with two calls in a row. No test says what is right, so these two do.
///
/// After a crash or a lost reply, the outcome must be that of one call. Two requests must not both succeed if one of
/// them is refused in each serial order. A DELETE is exempt from that, and so is a request that deletes rows and then
/// answers 404 or 410.
struct OperationJudge {
    private struct Symptom {
        let harm: Harm
        let subject: String
        let detail: String
        let site: CodeSite?
        let repair: String
        let damage: [String]
        /// The titles of the data that its story is about.
        var data: [String] = []
    }

    private static let earlyRepair: String =
        "The repetition has come while the dead worker's lock or claim still lasted. Raise an error or retry in that "
        + "case. If a later periodic run does the work, give --ignore '\(OperationSearch.earlyRepetition)'."

    let operation: SuiteOperation
    let baseline: Baseline
    /// One call alone. It has the lines of the writes that a run has left out.
    let alone: OperationRun?
    /// The outcomes of the serial runs, by their callers.
    let serial: [[Racer]: Outcome]
    var comparison: OutcomeComparison
    /// Set if a run has repeated an effect whose harm is unknown.
    var doubt: String?

    /// The tables that the call writes. They tell one repeated mail, or one error, from another.
    private var context: String {
        let tables = baseline.runs.values.flatMap(\.events).flatMap { $0.command?.targets ?? [] }
        return tables.isEmpty ? "" : " beside \(Set(tables).sorted().joined(separator: ", "))"
    }

    /// The worst that the run has done to data, effects and answers, and what it has done to its locks.
    mutating func findings(in run: OperationRun, of plan: Interleaving) -> [SuiteFinding] {
        guard run.record.timeouts.isEmpty else { return [] }
        let lock = lockSymptom(in: run)
        var groups = [lock].compactMap { $0.map { [$0] } }
        // A lock that stays for ever explains whatever work is left undone.
        if let outcome = run.outcome, lock?.harm != .laterCallsFail {
            let damages = [dataSymptom(in: run, outcome)].compactMap(\.self) + effectSymptoms(in: run, outcome)
            groups.append(
                damages.isEmpty ? [answerSymptom(in: run) ?? errorSymptom(in: run)].compactMap(\.self) : damages)
        }
        return groups.filter { !$0.isEmpty }.map { symptoms in
            let symptom = symptoms[0]
            let cause = Cause(
                harm: symptom.harm, subject: symptom.subject, function: symptom.site?.name ?? operation.name,
                fault: run.fault, damage: Set(symptoms.flatMap(\.damage)))
            let others = symptoms.dropFirst().map { " \($0.harm.title) too: \($0.subject)." }
            return SuiteFinding(
                cause: cause, detail: symptom.detail + others.joined(), site: symptom.site,
                repair: run.record.isRepeatedEarly ? Self.earlyRepair : symptom.repair,
                story: RaceStory.lines(of: run.record, about: Set(symptom.data)), interleaving: plan,
                operation: operation)
        }
    }

    /// The serial outcomes with these orders. Equal calls have only the orders that begin with A.
    private func outcomes(_ orders: [[Racer]]) -> [Outcome] {
        orders.map { serial[$0] ?? serial[Array(Racer.allCases.prefix($0.count))] ?? Outcome() }
    }

    private func reference(of run: OperationRun) -> String { run.isRepetition ? "one call" : "two calls in a row" }

    // MARK: - Data

    private mutating func dataSymptom(in run: OperationRun, _ outcome: Outcome) -> Symptom? {
        let needed = Racer.allCases.filter { !mayBeAbsent($0, in: run.record) }
        let explanations = outcomes(
            run.isRepetition ? [[.a]] : Baseline.orders.filter { order in needed.allSatisfy(order.contains) })
        var all: [[OutcomeComparison.Difference]] = []
        for expected in explanations { all.append(comparison.differences(of: outcome, from: expected)) }
        guard !all.contains(where: \.isEmpty) else { return nil }
        // The first table that goes wrong is the likely cause of the others.
        let differences = all[0].sorted { run.firstWrite(to: $0.table) ?? .max < run.firstWrite(to: $1.table) ?? .max }
        // A row that is not deleted is one too many as well, but it is not doubled.
        let doubled = differences.first { difference in
            difference.extraRows > 0
                && outcome.rows.filter { $0.table == difference.table }.map(\.count).reduce(0, +) > 0
        }
        let difference = doubled ?? differences[0]
        let others = differences.map(\.table).filter { $0 != difference.table }
        var detail = Self.describe(difference, in: outcome, beside: explanations[0], of: reference(of: run))
        if !others.isEmpty { detail += " These differ too: \(others.joined(separator: ", ").beginning(200))." }
        let isDoubled = doubled != nil
        let repair =
            isDoubled
            ? "Add a unique constraint and handle its violation, or lock a parent row before the check."
            : "Compute the value in the write itself, or lock the row with SELECT … FOR UPDATE before you read it."
        return Symptom(
            harm: isDoubled ? .doubledData : .wrongData, subject: difference.table, detail: detail,
            site: run.site(ofWriteTo: difference.table) ?? alone?.site(ofWriteTo: difference.table),
            repair: difference.table.hasPrefix(FileChange.prefix)
                ? "Write to a temporary file, and rename it to a name that follows from the arguments."
                : Self.repair(after: run.fault) ?? repair, damage: differences.flatMap(\.damage),
            data: [difference.table])
    }

    private static func describe(
        _ difference: OutcomeComparison.Difference, in outcome: Outcome, beside expected: Outcome, of reference: String
    ) -> String {
        let table = difference.table
        guard difference.extraRows == 0 else {
            let noun =
                table.hasPrefix(Datum.keyPrefix) ? "element" : table.hasPrefix(FileChange.prefix) ? "file" : "row"
            let amount = "\(abs(difference.extraRows).counted(noun)) \(difference.extraRows > 0 ? "more" : "fewer")"
            return "\(table) has \(amount) than after \(reference)."
        }
        func values(of column: String, in outcome: Outcome) -> String {
            let rows = outcome.rows.filter { $0.table == table && $0.count > 0 && $0.fields.keys.contains(column) }
            let values = rows.map { ($0.fields[column] ?? nil) ?? "null" }.map { $0.isEmpty ? "empty" : $0 }.sorted()
            let list = values.joined(separator: ", ").beginning(80)
            return values.isEmpty ? "unchanged" : values.count == 1 ? list : "[\(list)]"
        }
        if table.hasPrefix(FileChange.prefix) {
            return "\(values(of: "path", in: outcome)) has other content than after \(reference). Its size is "
                + "\(values(of: "size", in: outcome)), and \(values(of: "size", in: expected)) there."
        }
        let sentences = difference.columns.prefix(3).map { column in
            "\(table).\(column) is \(values(of: column, in: outcome)), and \(values(of: column, in: expected)) after "
                + "\(reference)."
        }
        return sentences.isEmpty ? "\(table) has other rows than after \(reference)." : sentences.joined(separator: " ")
    }

    /// A caller that has written nothing may have left the work to its rival. One that has refused may be absent too,
    /// unless it has made all its writes: then the loss of one of two equal updates would look right.
    private func mayBeAbsent(_ caller: Racer, in run: RunRecord) -> Bool {
        let written = writes(of: caller, in: run)
        guard !written.isEmpty, let result = run.result(of: caller), let alone = baseline.runs[[caller]] else {
            return true
        }
        let isRefused = operation.kind == .request && SuiteOperation.isRefusal(result.value)
        return (result.error != nil || isRefused) && !written.isSuperset(of: writes(of: caller, in: alone))
    }

    private func writes(of caller: Racer, in run: RunRecord) -> Set<String> {
        let locks = baseline.leases(in: run).union(baseline.locks(in: run))
        let writes = run.committed(by: caller).filter { event in
            guard event.isWork(beside: locks), let command = event.command else { return false }
            // Redis changes nothing for a write of the value that the rival has just written.
            let isPlainWrite = event.server == .redis && !command.isRead && !command.isExclusive && !command.isOpaque
            return isPlainWrite || !event.written.isEmpty
        }
        return Set(writes.compactMap(\.command?.verb))
    }

    // MARK: - Effects, errors and locks

    private mutating func effectSymptoms(in run: OperationRun, _ outcome: Outcome) -> [Symptom] {
        let expected = outcomes(run.isRepetition ? [[.a]] : [[.a, .b], [.b, .a]])
        var names = comparison.noisyEffects
        var symptoms: [Symptom] = []
        // An effect that no serial run has may be the right answer to a conflict, such as a retry.
        for effect in expected.flatMap(\.effects) + outcome.effects.filter({ $0.doubt != nil })
        where names.insert(effect.name).inserted {
            let seen = comparison.effects(effect.name, in: outcome)
            let usualEffects =
                expected.map { comparison.effects(effect.name, in: $0) }.max { $0.count < $1.count } ?? []
            let (count, usual) = (seen.count, usualEffects.count)
            let effect = Self.firstDifference(seen, usualEffects) ?? effect
            var detail =
                "\(effect.path == nil ? "It" : "With \(effect.title), it") happens \(count.counted("time")), and "
                + "\(usual.counted("time")) in \(reference(of: run))."
            if count > usual, let reason = effect.doubt {
                doubt = "it repeats '\(effect.name)', and \(reason). \(operation.acceptance(of: effect.name))"
                continue
            }
            if count > usual, let key = effect.key, seen.count(where: { $0.key == key }) > 1 {
                detail +=
                    " The repetition has another content: \(seen.last { $0.key == key }?.content?.beginning(200) ?? "")"
            }
            if count <= usual {
                guard run.isRepetition else { continue }
                let missing = comparison.missingContent(of: effect.name, in: outcome, from: expected[0])
                guard count < usual || missing != nil else { continue }
                if let missing, count == usual { detail = "One call has this one too: \(missing.beginning(200))" }
            }
            let repair =
                run.isRepetition
                ? effect.repair
                : "Claim the work with one conditional write, and go on only if that write has changed a row."
            // A signal is named after the function that sends it.
            let kind = effect.name.hasPrefix("signal of ") ? "signal" : effect.name
            symptoms.append(
                Symptom(
                    harm: count > usual ? .repeatedEffect : .lostEffect, subject: effect.name, detail: detail,
                    site: effect.site, repair: repair, damage: ["\(count > usual ? "more" : "fewer") \(kind)\(context)"]
                ))
        }
        return symptoms
    }

    /// The first effect whose path is more frequent in one of the lists.
    private static func firstDifference(_ one: [SideEffect], _ other: [SideEffect]) -> SideEffect? {
        (one + other).first { effect in one.count { $0.path == effect.path } != other.count { $0.path == effect.path } }
    }

    private func answerSymptom(in run: OperationRun) -> Symptom? {
        let orders = [[Racer.a, .b], [.b, .a]].compactMap { baseline.runs[$0] }
        guard operation.kind == .request, !orders.isEmpty else { return nil }
        // A form that is refused comes back with 200, and one that is accepted leads to another page.
        let redirects = (operation.earlier?.answer ?? operation.answer)?.hasPrefix("3") == true
        func answers(in run: RunRecord) -> [String] { Racer.allCases.map { run.result(of: $0)?.value ?? "500" } }
        func isSuccess(_ answer: String) -> Bool {
            redirects ? answer.hasPrefix("3") : !SuiteOperation.isRefusal(answer)
        }
        let refusals = orders.map { answers(in: $0).filter { !isSuccess($0) } }
        guard answers(in: run.record).allSatisfy(isSuccess), !refusals.contains(where: \.isEmpty) else { return nil }
        let writes = orders[0].committed(by: .a).filter { !$0.written.isEmpty }
        let deletes = writes.contains { $0.command?.text.uppercased().hasPrefix("DELETE") == true }
        if operation.name.hasPrefix("DELETE ") || deletes && ["404", "410"].contains(refusals[0][0]) { return nil }
        let data = writes.flatMap(\.written).map(\.title)
        return Symptom(
            harm: .extraSuccess, subject: data.first ?? operation.name,
            detail: "The calls answer \(answers(in: run.record).joined(separator: " and ")). In a row, one of them "
                + "answers \(refusals[0][0]).",
            site: data.first.flatMap { run.site(ofWriteTo: $0) },
            repair: "Use the thing up with one conditional write, and succeed only if that write has changed it.",
            damage: ["successes beside \(Set(data).sorted().joined(separator: ", "))"], data: data)
    }

    private func errorSymptom(in run: OperationRun) -> Symptom? {
        let record = run.record
        // A job that fails in each repetition ends among the failed jobs, although its work is done.
        let isFinal = operation.kind == .job && run.isRepetition
        let usual = isFinal ? [] : baseline.runs.values.flatMap(\.events).compactMap(\.result?.errorType)
        for caller in run.isRepetition ? [.b] : Racer.allCases {
            guard let result = record.result(of: caller), let error = result.error, let type = result.errorType,
                result.isRefusal != true, !usual.contains(type)
            else { continue }
            let last = record.commands(of: caller).last { !$0.data.isEmpty }
            let locks = baseline.leases(in: record).union(baseline.locks(in: record))
            // It is right to fail after the loss of a lease, and a task may fail because its lock is taken. The queue
            // repeats a job that has failed beside its twin.
            let isExcused =
                record.fault == .expiry || operation.kind == .job && !isFinal
                || operation.kind != .request && last?.isWork(beside: locks) == false
            guard result.isBug == true || !isExcused else { continue }
            let codes = record.commands(of: caller).compactMap(\.answer?.errorCode)
            let repair =
                switch codes.last {
                case "23505": "Catch the violation of the unique constraint, and answer as a second call would."
                case "40P01", "40001": "Take the locks in one order, and repeat a transaction that the server ends."
                default: "Expect that another call changes the data between two statements, or lock it first."
                }
            return Symptom(
                harm: .error, subject: type, detail: "A caller fails with \(error.beginning(200))",
                site: result.site ?? run.site(of: last), repair: Self.repair(after: run.fault) ?? repair,
                damage: [type + context], data: last?.data.map(\.title) ?? [])
        }
        return nil
    }

    private func lockSymptom(in run: OperationRun) -> Symptom? {
        guard let flaw = LockJudge(run: run.record, baseline: baseline).flaw else { return nil }
        // After a fault, what counts for a job is the damage that a broken lock lets through.
        guard operation.kind != .job || flaw.kind == .permanent || flaw.kind == .stolen && run.fault == nil else {
            return nil
        }
        return Symptom(
            harm: flaw.kind == .permanent ? .laterCallsFail : .brokenLock, subject: Datum.key(flaw.key).title,
            detail: "\(flaw.outcome).", site: run.site(of: run.record.events[flaw.event]), repair: flaw.repair,
            damage: ["\(flaw.kind == .permanent ? "permanent" : "broken") lock \(Datum.key(flaw.key).title)"])
    }

    private static func repair(after fault: Cause.Fault?) -> String? {
        fault.map { fault in
            fault != .expiry
                ? "Make the writes in one transaction, together with an idempotency key that a repetition checks."
                : "Any pause can outlast a lease. Let the write itself check a fencing token or a version."
        }
    }
}

extension Datum {
    static let keyPrefix: String = "Redis key "

    /// A table's name, or a Redis key's name with a star for each part that has a digit, as ids and digests do.
    var title: String {
        switch self {
        case .table(let name): name
        case .key(let key): Self.keyPrefix + key.name.withoutIDs
        }
    }
}

extension String {
    var withoutIDs: String { replacing(/[0-9a-f]{8}-[0-9a-f-]{27}|[A-Za-z]*[0-9]\w*/, with: "*") }
}
