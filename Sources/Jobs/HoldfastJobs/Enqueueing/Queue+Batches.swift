import HoldfastRedis
import HoldfastRuntime

extension QueuePartition {
    /// Enqueues more jobs than one script can in some milliseconds. All of them are prepared first, in pieces, and the
    /// last piece decides: from then on they will be enqueued, even if this process dies.
    /// - Parameter dependencies: The jobs that each job waits for.
    /// - Returns: the ids of the jobs, or of live ones that were adopted; or the live jobs that prevent it.
    func enqueue(
        _ pieces: [[EnqueueSection]], dependencies: [JobID: [JobID]]
    ) async throws(JobsError) -> (enqueued: [JobID], live: [JobID]) {
        // Settles batches of dead producers, for queues without a worker of ours.
        try await settle("", deletes: false)
        let batch = client.runtime.randomHex(bytes: 12)
        let outcome: (enqueued: [JobID], live: [JobID])
        do { outcome = try await stage(pieces, as: batch, dependencies: dependencies) } catch {
            // Otherwise a worker does it after a minute. The first error says more than a second one.
            try? await settle(batch, deletes: true)
            throw error
        }
        do { try await settle(batch, deletes: !outcome.live.isEmpty) } catch {
            guard outcome.live.isEmpty, var redis = error.redis else { throw error }
            // They will be enqueued, but perhaps not now.
            redis.outcome = .outcomeUnknown
            throw JobsError(redis)
        }
        return outcome
    }

    /// Sends the pieces of a batch; see ``JobScripts/stage``.
    /// - Parameters:
    ///   - before: How many jobs of the batch are prepared already.
    ///   - completes: Whether the last piece completes the batch.
    func stage(
        _ pieces: some BidirectionalCollection<[EnqueueSection]>, as batch: String, after before: Int = 0,
        dependencies: [JobID: [JobID]] = [:],
        completes: Bool = true, by script: RedisScript = JobScripts.stage
    ) async throws(JobsError) -> (enqueued: [JobID], live: [JobID]) {
        var enqueued: [JobID] = []
        var live: [JobID] = []
        var renamed: [JobID: JobID] = [:]
        for (index, piece) in pieces.enumerated() {
            let ids = piece.flatMap { $0.jobs.map(\.id) }
            let replaced = renamed.isEmpty ? [:] : renamed.only(ids.flatMap { dependencies[$0] ?? [] })
            let isLast = completes && index == pieces.count - 1 && live.isEmpty
            var arguments = RedisArguments()
            arguments.append(keys.prefix)
            for parameter in JobScripts.Stage.allCases {
                switch parameter {
                case .queue: arguments.append(name.text)
                case .batch: arguments.append(batch)
                case .prepared: arguments.append(before + enqueued.count - renamed.count)
                case .isLast: arguments.append(isLast ? 1 : 0)
                case .renamed: arguments.append(try JobPayload.encode(replaced, as: "the ids of adopted jobs"))
                }
            }
            for section in piece { section.append(section.jobs[...], to: &arguments) }
            let call = arguments
            let reply = try await JobsError.wrapping { () async throws(RedisError) in
                try await client.run(script, keys: [], arguments: call)
            }
            let parts = (reply.array ?? []).compactMap(\.text)
            let found = parts.dropFirst().map { JobID(unchecked: $0) }
            if parts.first == JobReply.lost.rawValue { throw Self.spoiled }
            if parts.first == JobReply.missing.rawValue {
                // The dependency may be in a piece that was refused.
                if live.isEmpty { throw Queue.unknownDependency(found[0]) }
            } else if parts.first == JobReply.live.rawValue || parts.first == JobReply.other.rawValue {
                live += found
            } else {
                for (id, other) in zip(ids, found) where id != other { renamed[id] = other }
                enqueued += found.isEmpty ? ids : found
            }
        }
        return (enqueued, live)
    }

    private static var spoiled: JobsError {
        JobsError(
            .alreadyLive,
            "nothing was enqueued: another producer has enqueued a job with the same id or unique key meanwhile, or "
                + "this process was stopped for more than a minute. Try again")
    }

    /// Enqueues the jobs of a complete batch, or deletes those of an incomplete one. Workers do the same.
    func settle(_ batch: String, deletes: Bool) async throws(JobsError) {
        let arguments = JobScripts.Settle.arguments {
            switch $0 {
            case .batch: RedisArgument(batch)
            case .deletes: deletes ? 1 : 0
            }
        }
        try await JobsError.wrapping { () async throws(RedisError) in
            try await client.inPieces { () throws(RedisError) in
                let reply = try await client.run(
                    JobScripts.settle, keys: [],
                    arguments: [RedisArgument(keys.prefix)] + arguments, idempotent: true)
                return reply.array?.last?.integer == 1
            }
        }
    }
}

extension [JobID: JobID] {
    /// The entries of these keys, as text.
    fileprivate func only(_ keys: [JobID]) -> [String: String] {
        var found: [String: String] = [:]
        for key in keys { found[key.text] = self[key]?.text }
        return found
    }
}
