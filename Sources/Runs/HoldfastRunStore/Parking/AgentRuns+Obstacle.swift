import HoldfastJobs
import HoldfastLocks
import HoldfastRedis

extension AgentRuns {
    /// A repeated attempt writes a few entries behind the one that says why the last attempt had to wait.
    private static let entriesOfAttempt: Int = 8

    /// Says why a run that is not over gets no further: its store is full, no worker's code fits it, or a call waits
    /// for a server, a lock or a service. Nil if nothing like that is known.
    package func obstacle(of run: String) async throws(RunError) -> String? {
        // A full store cannot record that it is full.
        if await (try store.holding(run)).client.memory()?.isFull == true {
            return "the store's memory is full: delete data, or raise its maxmemory"
        }
        if let reason = try await misfit(of: run) { return "it waits for a worker whose code fits it: \(reason)" }
        if let reason = try await obstacleOfJob(of: run) { return reason }
        if let reason = try await recordedObstacle(of: run, withRetries: true) { return reason }
        return try await parkedChild(of: run).map { "its child \($0.id) is parked: \($0.reason)" }
    }

    /// A parked run below this one, which this one cannot end without.
    package func parkedChild(of run: String) async throws(RunError) -> (id: String, reason: String)? {
        guard let child = try await store.holding(run).call(ParkingScripts.below, [RedisArgument(run)]).text else {
            return nil
        }
        return try await reason(ofParked: child).map { (child, $0) }
    }

    /// The used share of the memory of the store's fullest shard. Nil if none has a limit.
    package func memoryShare() async -> Double? {
        let shares: [Double?]? = try? await store.partitions.gather { part throws(RunError) in
            await part.client.memory()?.usedShare
        }
        return shares?.compactMap(\.self).max()
    }

    private func obstacleOfJob(of run: String) async throws(RunError) -> String? {
        let part = try await store.holding(run)
        let record = RedisArgument(part.recordKey(run))
        guard let job = try await part.send(RedisCommand("HGET", record, RunField.job.argument)).text else {
            return nil
        }
        let names = [JobRecordField.status, .suspect, .crashes].map(\.argument)
        let reply = try await part.send(
            RedisCommand("HMGET", arguments: [RedisArgument(part.keys.key(.job, job))] + names))
        guard let fields = reply.array?.map(\.text), fields.count == names.count else { return nil }
        switch fields[0].flatMap(JobStatus.init(rawValue:)) {
        case .failed?: return "its job \(job) has failed: find out why in the dashboard, and then resume the run"
        case .scheduled?, .queued?:
            guard fields[1] == "1", let crashes = fields[2] else { return nil }
            return "\(crashes) workers have died while they executed it, so it waits for one that has no other such run"
        default: return nil
        }
    }

    /// - Throws: `store` if the run waits for a lock, and the store refuses the lock nodes of this process.
    package func checkLockNodes(for run: String) async throws(RunError) {
        guard let refusal = locks?.refusal, try await recordedObstacle(of: run) != nil else { return }
        throw .store(RedisError(.handshakeRefused, .notSent, refusal, server: client.server))
    }

    private func recordedObstacle(of run: String, withRetries: Bool = false) async throws(RunError) -> String? {
        var isRetrying: Bool = false
        var hasWaitedSince = false
        for entry in try await newest(of: run, limit: Self.entriesOfAttempt).reversed() {
            let reason: String
            switch entry.event {
            case .blocked(_, let blockage): reason = blockage.reason
            case .deferred(_, .until(_, let because?), _): reason = because
            case .retrying(_, _, let because, _) where withRetries: reason = String(because.prefix { $0 != "\n" })
            case .waiting(let reason, isOutage: true):
                // Code that fits may have taken the run since, and have found nothing to do but to wait.
                return hasWaitedSince && entry.event.misfit != nil ? nil : "it waits for \(reason)"
            case .waiting:
                hasWaitedSince = true
                continue
            case .called:
                isRetrying = true
                continue
            case .begun, .sent, .requested, .said: continue
            default: return nil
            }
            return (isRetrying ? "a call tries again after it had to wait: " : "a call waits: ") + reason
        }
        return nil
    }
}
