import HoldfastJobs
import HoldfastRedis

/// Looks up the open writes of other runs.
extension RunStore {
    static let awaitClaimScript: RedisScript = RedisScript(
        ofRuns: "agent.await_claim", parameters: "id queue job execution waiter waitersQueue",
        contract: """
            Lets the end of a run's next call wake another run, which waits for that call's claim.

            - ARGV: prefix; id; the queue, the job and the execution that made the claim; the run that waits, or ''; the
              queue of its workers if it is in another partition, else ''.
            - Returns: 1 if that execution still has the run, else 0.
            Atomic: the end of the call either wakes the other run, or is in the journal when this script returns.
            """,
        RunLua.prelude + """
            local id = $arg.id
            if not live(id) then return 0 end
            local known = record(run(id), $run.status, $run.job, $run.blocked)
            if $arg.waiter ~= '' then
              local blocked = decode(known.blocked)
              blocked[$arg.waiter] = $arg.waitersQueue == '' or $arg.waitersQueue
              call('HSET', run(id), $run.blocked, cjson.encode(blocked))
            end
            local isOwner = known.status == 'running' and known.job == $arg.job
              and call('ZSCORE', $key.wip($arg.queue), $arg.job .. ':' .. $arg.execution)
            return isOwner and 1 or 0
            """)

    /// Judges a claim of another call. If it is open, the end of that call wakes `waiter`, a run of this store.
    package func standing(of claim: String, _ holder: ClaimHolder, for waiter: String) async throws(RunError)
        -> ClaimStanding
    {
        let isNear: Bool = client.configuration.key(holder.prefix) == keys.prefix
        guard let theirKeys = isNear ? keys : try? RQKeys(prefix: holder.prefix) else { return .open }
        let other: PartitionedRunStore = PartitionedRunStore(whole, keys: theirKeys, archiveType: archiveType)
        let theirs: RunStore = try await isNear ? locate(holder.run) : other.holding(holder.run)
        let home: String = theirs.client === client ? "" : try await home(of: waiter)?.text ?? ""
        let arguments: [String] = [
            holder.run, holder.queue, holder.job, holder.execution, isNear && holder.run != waiter ? waiter : "", home,
        ]
        let isOwner: Bool =
            try await theirs.call(Self.awaitClaimScript, arguments.map { RedisArgument($0) }).integer == 1
        return ClaimStanding(of: claim, at: holder.place, try await theirs.entries(of: holder.run), isOwner: isOwner)
    }

    /// Whether a call has started this run, or a run above it.
    package func isDescendant(_ run: String, of call: ClaimHolder) async throws(RunError) -> Bool {
        let child: String = ToolContext(runID: call.run, step: call.keyPlace.step, index: call.keyPlace.index).childID
        var (current, seen): (String?, Set<String>) = (run, [])
        while let id = current, seen.insert(id).inserted {
            let known: RunRecord? = id == child ? nil : try await record(of: id)
            if id == child || known?.first == child { return true }
            current = known?.parent
        }
        return false
    }
}

extension AgentRuns {
    /// The runs that wait for a write of this run to be settled.
    public func runs(blockedBy run: String) async throws(RunError) -> [String] {
        let holder: RunStore = try await store.holding(run)
        let stored: RedisReply = try await holder.send(
            RedisCommand("HGET", RedisArgument(holder.recordKey(run)), RunField.blocked.argument))
        var waiting: [String] = []
        for other in (stored.text.flatMap { try? JSONValue(text: $0) }?.object ?? [:]).keys.sorted() {
            if try await holder.locate(other).storedRecord(of: other)?.status.isOver == false { waiting.append(other) }
        }
        return waiting
    }
}
