import HoldfastRedis

extension JobAdministration {
    /// Removes a dead worker from all lists and returns its jobs to their queues immediately, instead of when their
    /// leases expire.
    ///
    /// - Parameter evenIfAlive: Whether to do this even if the worker seems to live: its last heartbeat is younger than
    ///   its lease, or for a Python worker, its record has not expired. If a Holdfast worker is still alive, its
    ///   outcomes are refused. Those of a Python worker are not, because it does not check.
    /// - Returns: How many jobs were returned.
    /// - Throws: ``JobsError`` with `wrongState` if it seems to live, `noSuchWorker` if nothing is known of it, or
    ///   `redis`.
    @discardableResult
    package func forget(worker: String, evenIfAlive: Bool = false) async throws(JobsError) -> Int {
        var returned: [Int] = []
        var outage: JobsError?
        for part in partitions.all {
            do {
                if let count = try await part.forget(worker, evenIfAlive: evenIfAlive) { returned.append(count) }
            } catch {
                guard error.code == .redis else { throw error }
                outage = error
            }
        }
        if let outage { throw outage }
        if returned.isEmpty { throw JobsError(.noSuchWorker, "nothing is known of a worker \(worker.prefix(128))") }
        return returned.reduce(0, +)
    }

    /// Tells a worker to shut down, like the first SIGTERM.
    /// - Returns: Whether the worker was listening. Redis does not keep commands for later.
    /// - Throws: ``JobsError`` with `redis`.
    @discardableResult
    package func shutDown(worker: String) async throws(JobsError) -> Bool {
        try await partitions.first.publish(.shutdown, to: worker)
    }

    /// Makes the running jobs of a worker fail. Those with retries left are tried again. RQ's `kill-horse`.
    /// - Returns: Whether the worker was listening.
    /// - Throws: ``JobsError`` with `redis`.
    @discardableResult
    package func failRunning(ofWorker worker: String) async throws(JobsError) -> Bool {
        try await partitions.first.publish(.killHorse, to: worker)
    }
}

extension JobPartition {
    /// - Returns: nil if this partition knows nothing of the worker.
    fileprivate func forget(_ worker: String, evenIfAlive: Bool) async throws(JobsError) -> Int? {
        var returned = 0
        var last: (answer: JobReply?, number: Int)?
        let arguments = JobScripts.Forget.arguments {
            switch $0 {
            case .worker: RedisArgument(worker)
            case .evenIfAlive: evenIfAlive ? 1 : 0
            case .most: RedisArgument(WorkerConfiguration.repairBatch)
            }
        }
        try await inPieces(JobScripts.forget) {
            last == nil || last?.answer == .more ? arguments : nil
        } read: { reply in
            let number = Int(reply.array?.last?.integer ?? 0)
            last = (JobReply(reply.array?.first), number)
            if last?.answer != .alive { returned += number }
        }
        switch last?.answer {
        case .forgotten: return returned
        case .alive:
            throw JobsError(
                .wrongState,
                "the worker \(worker.prefix(128)) sent a heartbeat a short while ago: shut it down, or wait "
                    + "\(((last?.number ?? 0) + 999) / 1000) s for its end to be certain")
        default: return nil
        }
    }

    /// Workers listen on the shard of the first partition.
    fileprivate func publish(_ message: RemoteCommand, to worker: String) async throws(JobsError) -> Bool {
        // Channels are the same in all databases of a server, so a worker of another one would hear it.
        guard try await send(RedisCommand("EXISTS", RedisArgument(keys.worker(worker)))).integer == 1 else {
            return false
        }
        let reply = try await send(
            RedisCommand("PUBLISH", RedisArgument(keys.pubsub(worker)), RedisArgument(message.encoded)))
        return (reply.integer ?? 0) > 0
    }
}
