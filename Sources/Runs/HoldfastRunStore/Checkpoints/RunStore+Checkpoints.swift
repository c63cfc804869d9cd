import HoldfastRedis

/// Lets retention, erasure and export reach the checkpoints of frameworks; see ``CheckpointScripts``.
extension RunStore {
    /// The threads whose checkpoints a run has used, with its fencing token.
    package func checkpoints(of run: String) async throws(RunError) -> [CheckpointThread: String] {
        CheckpointThread.tokens(
            in: try await send(RedisCommand("HGET", checkpointKey("used"), RedisArgument(run))).text)
    }

    /// The same for a run that may be in the archive.
    package func checkpoints(usedBy run: String) async throws(RunError) -> [CheckpointThread: String] {
        try await read(.run, run) { () async throws(RunError) -> [CheckpointThread: String]? in
            let stored: [CheckpointThread: String] = try await checkpoints(of: run)
            return stored.isEmpty ? nil : stored
        } archived: {
            $0.checkpoints
        } ?? [:]
    }

    /// Lets the checkpoints of an ended run expire with it, and deletes some whose runs are gone.
    package func expireCheckpoints(of run: String) async throws(RunError) {
        let reply: [RedisReply] = try await call(CheckpointScripts.schedule, [RedisArgument(run)]).array ?? []
        if let seconds = reply.last?.integer, seconds > 0 {
            for (thread, token) in CheckpointThread.tokens(in: reply.first?.text) {
                _ = try await installation.map(thread.map).run(
                    CheckpointScripts.expire, [RedisArgument(token), RedisArgument(seconds)])
            }
        }
        try await sweepCheckpoints()
    }

    /// Deletes checkpoints whose last runs are gone.
    /// - Returns: whether there may be more.
    @discardableResult
    package func sweepCheckpoints() async throws(RunError) -> Bool {
        let gone: [String] = (try await call(CheckpointScripts.due, []).array ?? []).compactMap(\.text)
        for run in gone {
            for (thread, token) in try await checkpoints(of: run) { try await delete(thread, upTo: token) }
            try await forgetCheckpoints(of: run)
        }
        return !gone.isEmpty
    }

    /// Deletes the note of the threads that a run has used.
    package func forgetCheckpoints(of run: String) async throws(RunError) {
        _ = try await send(RedisCommand("HDEL", checkpointKey("used"), RedisArgument(run)))
        _ = try await send(RedisCommand("ZREM", checkpointKey("due"), RedisArgument(run)))
    }

    /// - Parameter token: Checkpoints that a run with a larger one has used stay. Nil deletes them in any case.
    /// - Returns: whether there were any.
    @discardableResult
    package func delete(_ thread: CheckpointThread, upTo token: String? = nil) async throws(RunError) -> Bool {
        let reply: RedisReply = try await installation.map(thread.map).run(
            CheckpointScripts.expire, [RedisArgument(token ?? ""), 0])
        if reply.array?.last?.integer == 0 {
            _ = try await installation.map(thread.list).run(CheckpointScripts.unlist, [RedisArgument(thread.name)])
        }
        return reply.array?.first?.integer == 1
    }

    /// The checkpoints that go with a run, by its thread.
    func exportCheckpoints(of run: String) async throws(RunError) -> [String: [String: String]] {
        var exported: [String: [String: String]] = [:]
        for (thread, token) in try await checkpoints(usedBy: run) {
            let map: StoredMap = try await installation.map(thread.map)
            for (key, stored) in ArchivedItem.pairs(try await map.export(upTo: token)) {
                exported[thread.runThread, default: [:]][key] = try map.value(of: key, stored)
            }
        }
        return exported
    }

    func checkpointKey(_ name: String) -> RedisArgument { RedisArgument(key(.checkpoints, name)) }
}

extension AgentRuns {
    /// Records that a run uses a thread's checkpoints. Call it before the execution first writes them with its token.
    package func use(_ thread: CheckpointThread, in run: String, token: Int64) async throws(RunError) {
        if thread.namespace != CheckpointThread.usualNamespace {
            _ = try await store.first.send(
                RedisCommand("SADD", store.first.checkpointKey("namespaces"), RedisArgument(thread.namespace)))
        }
        _ = try await store.holding(run).callGated(
            CheckpointScripts.use, [RedisArgument(run), RedisArgument(thread.stored), RedisArgument(token)])
    }

    /// A checkpoint has the messages of all runs of its thread. So it passes to the newest of them, and goes when none
    /// is left. Nothing tells which other workflows use a graph's thread, so such checkpoints stay until they expire.
    package func releaseCheckpoints(ofDeleted record: RunRecord, in store: RunStore) async throws(RunError) {
        let used: [CheckpointThread: String] = try await store.checkpoints(of: record.run)
        guard let (thread, token) = used.first(where: { $0.key.runThread == record.thread }) else { return }
        var filter: RunFilter = RunFilter()
        filter.thread = thread.runThread
        if let heir = try await find(filter, before: nil, limit: 1).runs.first?.info.id {
            _ = try await store.callGated(
                CheckpointScripts.use, [RedisArgument(heir), RedisArgument(thread.stored), RedisArgument(token)])
            try await store.expireCheckpoints(of: heir)
        } else {
            try await store.delete(thread, upTo: token)
        }
        try await store.forgetCheckpoints(of: record.run)
    }

    /// The threads of frameworks that their users know by this name.
    package func checkpointThreads(named name: String) async throws(RunError) -> [CheckpointThread] {
        try await store.checkpointNamespaces().map { CheckpointThread(namespace: $0, name: name) }
    }
}
