import HoldfastLocks
import HoldfastRuntime
import HoldfastValues

// Special cases of the check:
//
// - Restarts. A lock node keeps its versions over a restart if it proves that its data are complete.
// - Reads that cannot be repeated. Holdfast cannot repeat a read that a job has made, or one that another run has made
//   with a tool that this agent lacks. Nor can it compare a list such as `order/*` after the reader itself has written
//   one of its names. If the version of such a read is lost, the write is a conflict with the cause `unknown`.
// - Lists. Suppose that a run has listed `order/*` and now writes `order/7`. Holdfast repeats the list only if
//   `order/7` may have been written since. So writes of other orders cause no conflict, or at most one if the version
//   of `order/7` had expired.
// - Failed reads. If a tool has read a name and a later call of it fails, writes still rest on the earlier result. The
//   error replaces that result only after a conflict, and only if Holdfast's own repetition of the read fails in the
//   same way. The HTTP statuses 404 and 410 replace the result at once.
// - Retries. A write does not conflict with its own earlier attempt.
// - A stale write with an unknown outcome. If a write's reads are stale and an earlier attempt of it may have taken
//   effect, Holdfast cannot report the write as not done. It repeats no read, and asks a person. If the person
//   approves, the call is repeated without the check.

/// Decides whether a call that writes may begin: takes its locks, claims its names, and gathers what the
/// ``WriteRule`` needs.
///
/// Among checked calls, safety rests on the claims and not on the leases. The lock only puts the calls into a fair
/// line, and keeps plain holders out.
struct WriteCheck: Sendable {
    enum Verdict: Sendable {
        /// The call has nothing but locks, and the run has read none of their names. It takes them as a plain holder.
        case unchecked
        /// The call has its locks and its claim, which the journal must have before the call begins.
        case passed(CallObservation, CallAccess)
        /// The call's locks stay in ``RunLocks``, if it has any.
        case stale(Conflict, CallObservation)
        case blocked(reason: String, by: String?, obstacle: Obstacle.Kind? = nil)

        fileprivate static func blocked(after error: LockError) -> Verdict {
            guard case .unavailable = error else { return .blocked(reason: error.description, by: nil) }
            return .blocked(reason: error.description, by: nil, obstacle: .outage)
        }
    }

    /// How often the claims of ended calls are closed before the call waits.
    private static let mostRounds: Int = 4

    let cluster: LockCluster
    let store: RunStore
    let locks: RunLocks
    let request: RunRequest
    let holder: ClaimHolder
    let order: CallOrder
    let names: CallNames
    /// The part of the run's reads that concerns the names, as the call's author had them when it asked.
    let basis: ReadSet
    let author: Author
    /// See ``NameRead/answer``.
    let answer: String
    /// For an undo: what the run has last written. It stands in for the reads.
    let ownWrites: [LockName: [NameRead]]?
    /// The claims that the journal has for earlier attempts of the call.
    let earlierClaims: [String]
    /// Whether a person has allowed the call in spite of a conflict.
    let isConflictAccepted: Bool
    /// Whether an earlier attempt may have acted.
    let mayBeUnderWay: Bool
    let rechecker: Rechecker
    let wait: Duration

    /// Looks for a conflict without a lock or a claim, so that nobody is asked about a call that is stale already.
    /// - Returns: also what the check has learnt. With it, writes of other names cannot void the approval.
    func early() async throws(RunError) -> (conflict: Conflict?, observation: CallObservation) {
        var (rule, observation): (WriteRule, CallObservation) = try await rule()
        if let conflict = rule.plainConflict(of: author) { return (conflict, observation) }
        guard ownWrites == nil, rule.hasReads else { return (nil, observation) }
        rule.repeating = .doubtful
        let states: NameStates = await cluster.versions(of: rule.reads.keys.sorted())
        if states.versions.values.contains(where: \.isLost) { return (nil, observation) }
        switch rule.verdict(states, repeated: await rechecker.sightings(of: rule.doubts(states), under: nil)) {
        case .refused(let conflict): return (conflict, observation)
        case .passes(let confirmed):
            observation.confirmed = confirmed
            return (nil, observation)
        }
    }

    func run() async throws(RunError) -> Verdict {
        let (rule, observation): (WriteRule, CallObservation) = try await rule()
        if let conflict = rule.plainConflict(of: author) { return .stale(conflict, observation) }
        let turn: KeptLease? = await locks.borrowTurn(names.locked, for: holder.place)
        if turn == nil, !names.needsCheck, !rule.hasReads { return .unchecked }
        // After this call's own grant, the nodes could no longer tell that a name had never been locked.
        if !rule.listedNames.isEmpty { _ = await cluster.versions(of: rule.listedNames) }
        let lease: KeptLease
        do throws(LockError) { lease = try await self.lease(turn) } catch {
            return .blocked(after: error)
        }
        for _ in 0..<Self.mostRounds {
            if let verdict = try await claim(rule, observation, under: lease) { return verdict }
        }
        return .blocked(reason: "the lock nodes still have claims of calls that have ended", by: nil)
    }

    /// - Returns: also the reads that the run has just got from its thread or its parent.
    private func rule() async throws(RunError) -> (WriteRule, CallObservation) {
        var rule: WriteRule = WriteRule(
            run: holder.run, now: cluster.runtime.wallTime, lifetime: cluster.versionLifetime)
        if mayBeUnderWay { rule.repeating = .none }
        if isConflictAccepted { return (rule, CallObservation()) }
        if let ownWrites {
            rule.reads = ownWrites
            return (rule, CallObservation())
        }
        let tools: Set<String> = Set((order.readers ?? [:]).keys)
        let remembers: Bool = request.thread != nil && !tools.isEmpty
        let lacking: [String] = names.compared.map(\.text).filter {
            remembers || basis.reads(of: $0, by: author, before: answer).isEmpty
        }
        let inherited: ReadSet.Reads = try await store.inheritedReads(
            of: lacking, beside: basis, for: request, run: holder.run)
        var known: ReadSet = basis
        known.inherit(inherited)
        for name in names.compared {
            let reads: [NameRead] = known.reads(of: name.text, by: author, before: answer, tools: tools)
            if !reads.isEmpty { rule.reads[name] = reads }
        }
        if order.tool.rules.names.mustRead { rule.required = names.writes }
        return (rule, CallObservation(inherited: inherited))
    }

    private func lease(_ turn: KeptLease?) async throws(LockError) -> KeptLease {
        if let turn { return turn }
        return try await locks.acquire(names.locked, for: holder.place) { () async throws(LockError) -> KeptLease in
            try await KeptLease(
                names.locked.sorted(), on: cluster, as: "\(holder.run):\(holder.place)", wait: .upTo(wait))
        }
    }

    /// Makes one claim, and closes it again unless the call may begin.
    /// - Returns: nil if claims of ended calls were in the way. They are closed now.
    private func claim(
        _ rule: WriteRule, _ learnt: CallObservation, under lease: KeptLease
    ) async throws(RunError) -> Verdict? {
        let claim: WriteClaim = WriteClaim(
            id: cluster.runtime.randomHex(bytes: 10), holder: holder.text,
            names: Dictionary(uniqueKeysWithValues: names.locked.map { ($0, names.writes.contains($0)) }))
        var hasPassed: Bool = false
        defer { if !hasPassed { cluster.close(claims: [claim.id], on: Array(names.locked), writer: nil) } }
        let states: NameStates
        do { states = try await cluster.open(claim, isExpected: rule.areCurrent) } catch {
            return .blocked(after: error)
        }
        var (own, hasClosed): ([String], Bool) = (earlierClaims, false)
        for rival in states.rivals where !earlierClaims.contains(rival.id) {
            guard let other = ClaimHolder(rival.holder) else {
                return .blocked(reason: "a later release has claimed \(Self.list(rival))", by: nil)
            }
            // A worker that was lost has left this claim. It ends with the call.
            if other.isSameCall(as: holder) {
                own.append(rival.id)
                continue
            }
            if request.parent != nil, try await store.isDescendant(holder.run, of: other) { continue }
            guard case .over(let ids, let wrote) = try await store.standing(of: rival.id, other, for: holder.run) else {
                return .blocked(
                    reason: "the call \(other.run):\(other.place) has not settled its use of \(Self.list(rival))",
                    by: other.run)
            }
            cluster.close(claims: ids, on: Array(rival.names.keys), writer: wrote ? other.run : nil)
            hasClosed = true
        }
        if hasClosed { return nil }
        var observation: CallObservation = learnt
        var write: CallObservation.Write = CallObservation.Write(claims: own + [claim.id], names, states, at: rule.now)
        let repeated: [String: Sighting] = await rechecker.sightings(of: rule.doubts(states), under: lease.lease)
        switch rule.verdict(states, repeated: repeated) {
        case .passes(let confirmed): observation.confirmed = confirmed
        case .refused(let conflict): return .stale(conflict, learnt)
        }
        hasPassed = true
        write.hasReads = ownWrites == nil && rule.hasReads
        write.unread = unreadNames(rule)
        observation.write = write
        let access: CallAccess = CallAccess(
            tool: order.tool.name, nodes: cluster, isDurable: true, kept: lease,
            expectedTags: names.writes.sorted().flatMap { tags(of: rule.reads[$0], observation.confirmed[$0.text]) },
            isUnread: !write.unread.isEmpty, restsOnReads: write.hasReads, usesTags: order.tool.rules.names.usesTags)
        return .passed(observation, access)
    }

    /// The newest tag of each resource, the oldest first.
    private func tags(of reads: [NameRead]?, _ confirmed: [NameRead]?) -> [EntityTag] {
        var all: NameRead = NameRead(by: "")
        for read in (reads ?? []) + (confirmed ?? []) { all.add(read.tags) }
        return all.tags
    }

    /// The names that a model writes without a read, each with one of its tools that could read it.
    private func unreadNames(_ rule: WriteRule) -> [String: String] {
        guard let readers = order.readers, !isConflictAccepted else { return [:] }
        var unread: [String: String] = [:]
        for name in names.writes.intersection(names.compared) where rule.reads[name] == nil {
            unread[name.text] = readers.values.filter { $0.rules.names.mayRead(name.text) }.map(\.name).min()
        }
        return unread
    }

    private static func list(_ claim: WriteClaim) -> String {
        claim.names.keys.sorted().map(\.text.excerpt).joined(separator: ", ")
    }
}
