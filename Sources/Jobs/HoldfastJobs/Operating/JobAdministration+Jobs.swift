import HoldfastJSON
import HoldfastRedis

extension JobAdministration {
    /// Cancels a job that waits (queued, scheduled or deferred). Its record stays, as `canceled`.
    ///
    /// - Parameter enqueueDependents: Whether to enqueue the jobs that depend on it, as if it had finished. Otherwise
    ///   they stay deferred, as in RQ.
    /// - Throws: ``JobsError`` with `noSuchJob`; `wrongState` if it has ended or runs; `redis`.
    @discardableResult
    package func cancel(_ id: JobID, enqueueDependents: Bool = false) async throws(JobsError) -> Dependents {
        if let recorder = ClientCall.recorder {
            return try await recorder.recordForJobs("job.cancel", ["job": .string(id.text)]) { _, _ in
                try await cancel(id, enqueueDependents: enqueueDependents)
            }
        }
        return try await holding(id).cancel(id, enqueueDependents: enqueueDependents)
    }

    /// Enqueues a failed or stopped job again. As in RQ, it gets no new retries. On a cluster it also puts back
    /// a job that says `queued` and is in no queue.
    ///
    /// - Throws: ``JobsError`` with `noSuchJob`; `wrongState` if it is not failed or stopped; `redis`.
    package func requeue(_ id: JobID, atFront: Bool = false) async throws(JobsError) {
        if let recorder = ClientCall.recorder {
            _ = try await recorder.recordForJobs("job.requeue", ["job": .string(id.text)]) { _, _ in
                try await requeue(id, atFront: atFront)
                return JSONValue.null
            }
            return
        }
        try await holding(id).requeue(id, atFront: atFront)
    }

    /// Deletes a job, its results and all its entries in lists.
    ///
    /// - Parameters:
    ///   - evenIfRunning: Whether to delete it even if it runs. Then its worker loses the lease, cancels the handler
    ///     and drops the outcome.
    ///   - enqueueDependents: As for ``cancel(_:enqueueDependents:)``.
    /// - Throws: ``JobsError`` with `noSuchJob`; `wrongState` if it runs; `redis`.
    @discardableResult
    package func delete(
        _ id: JobID, evenIfRunning: Bool = false, enqueueDependents: Bool = false
    ) async throws(JobsError) -> Dependents {
        if let recorder = ClientCall.recorder {
            return try await recorder.recordForJobs("job.delete", ["job": .string(id.text)]) { _, _ in
                try await delete(id, evenIfRunning: evenIfRunning, enqueueDependents: enqueueDependents)
            }
        }
        return try await holding(id).delete(id, evenIfRunning: evenIfRunning, enqueueDependents: enqueueDependents)
    }

    /// An execution that was told to stop.
    package struct Stop: Sendable, Hashable {
        package let executionID: String
        package let workerName: String
        /// Whether the stop is already recorded. If not, a Python worker was asked to stop it, and may miss the
        /// message.
        package let isRecorded: Bool
        /// Whether the message did not reach the Python worker, so that nothing stops.
        let isUnheard: Bool
    }

    /// Stops a running job for good. It ends as `stopped`, even if it has retries left. For Holdfast's workers this is
    /// recorded immediately. The worker cancels the handler when it gets the message, at the latest at its next
    /// renewal.
    ///
    /// - Throws: ``JobsError`` with `noSuchJob`; `wrongState` if it does not run, or its Python worker cannot be
    ///   reached; `redis`.
    @discardableResult
    package func stop(_ id: JobID) async throws(JobsError) -> [Stop] {
        try await holding(id).stop(id)
    }

    static let stopReason = "the job was stopped on request"

    static func stops(_ reply: RedisReply) -> [Stop] {
        (reply.array ?? []).compactMap { entry in
            guard let parts = entry.array, parts.count == 3, let execution = parts[0].text,
                let worker = parts[1].text, let what = parts[2].text
            else { return nil }
            return Stop(
                executionID: execution, workerName: worker, isRecorded: what == JobReply.stopped.rawValue,
                isUnheard: what == JobReply.unheard.rawValue)
        }
    }
}

extension JobPartition {
    fileprivate typealias Dependents = JobAdministration.Dependents
    fileprivate typealias Stop = JobAdministration.Stop

    fileprivate func cancel(_ id: JobID, enqueueDependents: Bool) async throws(JobsError) -> Dependents {
        let arguments = JobScripts.Cancel.arguments {
            switch $0 {
            case .job: RedisArgument(id.text)
            case .freesDependents: enqueueDependents ? 1 : 0
            }
        }
        let reply = try await run(JobScripts.cancel, arguments)
        return try await dependents(reply, done: .canceled, of: id) { status in
            status == JobReply.started.rawValue
                ? "the job \(id) runs: stop it, or wait for its end"
                : "the job \(id) is \(status) already: there is nothing to cancel"
        }
    }

    fileprivate func requeue(_ id: JobID, atFront: Bool) async throws(JobsError) {
        let reply = try await run(JobScripts.requeue, [atFront ? 1 : 0, RedisArgument(id.text)])
        let verdict: RedisReply? = reply.array?.first
        switch JobReply(verdict) {
        case .requeued: return
        case .missing: throw noSuchJob(id)
        case .doubled:
            throw JobsError(.alreadyLive, "another job with the unique key of \(id) is live: wait for its end")
        default:
            throw JobsError(
                .wrongState, "the job \(id) is \(verdict?.text ?? "of no known state"): only failed jobs are requeued")
        }
    }

    fileprivate func delete(
        _ id: JobID, evenIfRunning: Bool, enqueueDependents: Bool
    ) async throws(JobsError) -> Dependents {
        let arguments = JobScripts.Delete.arguments {
            switch $0 {
            case .job: RedisArgument(id.text)
            case .evenIfRunning: evenIfRunning ? 1 : 0
            case .freesDependents: enqueueDependents ? 1 : 0
            }
        }
        let reply = try await run(JobScripts.delete, arguments)
        return try await dependents(reply, done: .deleted, of: id) { _ in
            "the job \(id) runs: stop it first, or confirm that a running job may be deleted"
        }
    }

    fileprivate func stop(_ id: JobID) async throws(JobsError) -> [Stop] {
        let reason = JobResult.encode(failure: JobAdministration.stopReason)
        let arguments = JobScripts.Stop.arguments {
            switch $0 {
            case .job: RedisArgument(id.text)
            case .execution: ""
            case .tellsWorkers: 1
            case .reason: RedisArgument(reason)
            }
        }
        let reply = try await run(JobScripts.stop, arguments)
        if JobReply(reply) == .missing { throw noSuchJob(id) }
        let stops = JobAdministration.stops(reply)
        guard !stops.isEmpty else {
            throw JobsError(.wrongState, "the job \(id) does not run: if it waits, cancel it")
        }
        if let deaf = stops.first(where: \.isUnheard) {
            throw JobsError(
                .wrongState,
                "the job \(id) was not stopped: its worker \(deaf.workerName) has died, or this user may not "
                    + "publish to \(keys.pubsub(deaf.workerName)). Delete the job to keep it from running again")
        }
        return stops
    }

    private func dependents(
        _ reply: RedisReply, done: JobReply, of id: JobID, _ refusal: (String) -> String
    ) async throws(JobsError) -> Dependents {
        let parts = reply.array ?? []
        switch JobReply(parts.first) {
        case done where parts.count == 4:
            var all: Dependents = Dependents(enqueued: Int(parts[1].integer ?? 0), waiting: Int(parts[2].integer ?? 0))
            for entry in (parts[3].array ?? []).compactMap(\.text) {
                let more: Dependents = try await wake(entry)
                all = Dependents(enqueued: all.enqueued + more.enqueued, waiting: all.waiting + more.waiting)
            }
            return all
        case .missing: throw noSuchJob(id)
        default: throw JobsError(.wrongState, refusal(parts.first?.text ?? "of no known state"))
        }
    }

    /// Enqueues dependents that were too many for one script. Workers help, and continue if this stops.
    private func wake(_ entry: String) async throws(JobsError) -> Dependents {
        var dependents = Dependents(enqueued: 0, waiting: 0)
        try await JobsError.wrapping { () async throws(RedisError) in
            try await client.inPieces { () throws(RedisError) in
                let reply = try await client.run(
                    JobScripts.wake, keys: [], arguments: [RedisArgument(keys.prefix), RedisArgument(entry)])
                let counts = (reply.array ?? []).dropFirst().map { Int($0.integer ?? 0) }
                guard counts.count == 3 else { return false }
                dependents = Dependents(enqueued: counts[1], waiting: counts[2])
                return counts[0] == 1
            }
        }
        return dependents
    }
}
