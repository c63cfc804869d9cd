import HoldfastLocks
import HoldfastRuntime
import HoldfastValues
import Synchronization

/// Makes the attempt of a write whose tool takes part in the check: it gives the tool the tags of its author, and gets
/// the run its turn after a conflict. Only the tool's store makes such a write safe. The turn makes it get through.
///
/// A tool that cannot repeat strict reads in its own transaction has them repeated just before its call.
struct StoreCheckedWrite: Sendable {
    /// A transaction is tried so often if it finds a change that is gone when the reads are repeated afterwards.
    private static let mostRounds: Int = 5

    let locks: RunLocks
    let nodes: LockCluster?
    let order: CallOrder
    let place: CallPlace
    /// Nil if the call is compared with no tagged reads.
    let basis: TaggedBasis?
    /// The reads of the call's declared names.
    let declared: [(name: LockName, read: NameRead)]
    let rechecker: Rechecker
    let wait: Duration

    func attempt(_ planned: AgentLoop.PlannedCall, with runner: ToolRunner) async -> ToolOutcome {
        guard let access = planned.context.access else { return await runner.attempt(planned) }
        guard let basis else { return await attempt(planned, on: [], access, runner) }
        let found: (reads: [NameRead], inherited: [NameRead])
        do throws(RunError) { found = try await basis.reads() } catch {
            return .later(.until(runner.runtime.wallTime.advanced(by: .seconds(1)), because: "\(error)"))
        }
        access.findings.withLock { $0.inherited = found.inherited }
        // An attempt that may have acted must be completed, whatever has changed since.
        if !planned.context.mayHaveActed {
            let rules = order.tool.rules.names
            // The author has read for its own arguments, and not for those that a person has edited.
            let unread = Conflict(unreadAmong: found.reads, rules, arguments: order.arguments)
            if let conflict = Conflict(forgottenAmong: found.reads) ?? unread { return access.refuse(conflict) }
            if !rules.isStrict, let outcome = await verify(found.reads, planned.context) { return outcome }
        }
        return await attempt(planned, on: found.reads, access, runner)
    }

    private func attempt(
        _ planned: AgentLoop.PlannedCall, on reads: [NameRead], _ access: CallAccess, _ runner: ToolRunner
    ) async -> ToolOutcome {
        let rules = order.tool.rules.names
        let waiter = planned.context.idempotencyKey
        // A call with declared names has its turn with their locks.
        let takesTurns: Bool = rules.usesTags && !rules.declaresNames
        var turn: KeptLease? = takesTurns ? await locks.borrowTurn([], for: place) : nil
        var isAgain: Bool = turn != nil
        var rounds = 0
        while true {
            access.findings.withLock { findings in
                findings.expected = rules.usesTags ? reads.compactMap { $0.reported?.current } : []
                findings.strictRule = StrictRule(reads)
                findings.changed = nil
                findings.isAgain = isAgain
                findings.hasEntered = false
                findings.reported = [:]
                findings.refusal = nil
            }
            let outcome: ToolOutcome = await runner.attempt(planned)
            access.findings.withLock { $0.isVerified = false }
            guard let refusal = access.findings.withLock({ $0.refusal }) else { return outcome }
            let mayRepeat: Bool = refusal.asksAgain && !isAgain && order.tool.effect.isRepeatable
            guard mayRepeat || outcome.isConflict else { return outcome }
            if let changed = access.findings.withLock({ $0.changed }) {
                // The turn comes first, so that the results which the model gets are still true at its next write.
                if takesTurns, !changed.isEmpty {
                    turn = await take(Array(changed), beside: turn, as: waiter, wait: .upTo(wait))
                }
                if let outcome = await verify(reads, planned.context) { return outcome }
                rounds += 1
                if rounds == Self.mostRounds { return access.refuse(Conflict(staleTags: Array(changed), among: reads)) }
                access.findings.withLock { $0.isVerified = true }
            } else if refusal.staleNames.isEmpty || !rules.usesTags {
                guard mayRepeat else { return outcome }
                if let conflict = await recheck(under: access.kept?.lease) {
                    return outcome.isConflict ? access.refuse(conflict) : outcome
                }
            } else {
                // An attempt without a wait passes nobody who is in line.
                if takesTurns, mayRepeat {
                    turn = await take(refusal.staleNames, beside: turn, as: waiter, wait: .none)
                }
                let hasNoRival = takesTurns && mayRepeat && (turn != nil || nodes == nil)
                access.findings.withLock { $0.hasNoRival = hasNoRival }
                if takesTurns { turn = await take(refusal.staleNames, beside: turn, as: waiter, wait: .upTo(wait)) }
                guard mayRepeat else { return access.refuse(Conflict(staleTags: refusal.staleNames, among: reads)) }
            }
            if Task.isCancelled { return .later(.until(runner.runtime.wallTime)) }
            isAgain = true
        }
    }

    /// Repeats the strict reads on committed data. Returns the outcome of the attempt if the call must not be made now.
    private func verify(_ reads: [NameRead], _ context: ToolContext) async -> ToolOutcome? {
        guard let basis, let access = context.access else { return nil }
        let now = rechecker.runtime.wallTime
        let verdict: StrictRule.Verdict
        let slow = access.findings.withLock { $0.slow }
        do { verdict = try await basis.verdict(StrictRule(reads), slow: slow) } catch {
            if let refusal = error as? ToolError, refusal.outcome == .notApplied { return .failed(refusal.message) }
            let pause = Duration.seconds(Task.isCancelled ? 0 : 1 << min(context.attempt - 1, 5))
            access.findings.withLock { $0.lacksDatabase = !Task.isCancelled }
            let reason = rechecker.mask.masked("\(error)").prefix { $0 != "\n" }
            return .later(.until(now.advanced(by: pause), because: "its reads cannot be repeated: \(reason)"))
        }
        switch verdict {
        case .passes: return nil
        case _ where Task.isCancelled: return .later(.until(now))
        case .uncheckable(let obstacle):
            access.findings.withLock { $0.verdict = verdict }
            return .failed(obstacle.message)
        case .refused(let conflict, _) where order.tool.isDelegating && context.attempt > 1:
            return .diagnosed("an earlier try may have started its work, and \(conflict.summary)", .permanent)
        case .refused(let conflict, _):
            access.findings.withLock { $0.verdict = verdict }
            return access.refuse(conflict)
        }
    }

    /// Waits in line for the names. Returns nil if the run must try its luck without a turn.
    private func take(_ names: [String], beside held: KeptLease?, as waiter: String, wait: LockWait) async -> KeptLease?
    {
        let digests: [String] = Set(names).sorted().prefix(16).map { String(RunNames.digest($0).prefix(32)) }
        let wanted: [LockName] = digests.compactMap { try? LockName("holdfast/turn/\($0)") }.sorted()
        if let held, Set(wanted).isSubset(of: held.lease.names) { return held }
        await locks.release(place)
        guard let nodes else { return nil }
        return try? await locks.acquire(Set(wanted), for: place) { () async throws(LockError) -> KeptLease in
            try await KeptLease(wanted, on: nodes, as: waiter, wait: wait)
        }
    }

    /// Repeats the reads of the declared names, whatever their versions say.
    private func recheck(under lease: Lease?) async -> Conflict? {
        let repeated: [String: Sighting] = await rechecker.sightings(of: declared, under: lease)
        let stale: [(name: String, read: NameRead?)] = declared.compactMap { name, read in
            read.isConfirmed(by: repeated[read.id(for: name.text)]) ? nil : (name.text, read)
        }
        return stale.isEmpty ? nil : Conflict(.recheck, stale)
    }
}

extension CallAccess {
    fileprivate func refuse(_ conflict: Conflict) -> ToolOutcome {
        findings.withLock { $0.conflict = conflict }
        return .conflict(conflict.description)
    }
}

extension ToolOutcome {
    fileprivate var isConflict: Bool { if case .conflict = self { true } else { false } }
}
