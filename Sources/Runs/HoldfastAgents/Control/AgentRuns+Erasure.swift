import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime

extension AgentRuns {
    /// Deletes an owner's runs and the runs that they started, with their attachments, conversations, checkpoints, jobs
    /// and schedules. A thread's name also means the threads that frameworks know by it. `HoldfastDocuments` has a form
    /// of this function that also deletes facts.
    ///
    /// Active runs are cancelled first, see ``cancel(_:reason:by:)``. At the end the store's servers rewrite their
    /// append-only files; ``Erasure/unrewritten`` names those that have not. It is safe to repeat the call.
    ///
    /// A run with unfinished work is kept, and so is an active run that has yet to make an approved call, or to carry
    /// out what another run has committed. Let such a run end, or cancel or dismiss it, and erase again.
    /// - Parameter patience: How long to wait for their end. After that they are returned in ``Erasure/active``.
    /// - Throws: ``RunError``, also `wrongState` if a run is kept; `JobsError`; `CancellationError`.
    public func erase(_ owner: RunOwner, patience: Duration = .seconds(30), by: String = "") async throws -> Erasure {
        if let recorder = ClientCall.recorder {
            return try await recorder.recordWait("run.erase", [:], content: owner.filter.compared) { _ in
                try await erase(owner, patience: patience, by: by)
            }
        }
        var erasure = try await erase(owner, force: false, patience: patience, by: by)
        try await rewriteFiles(after: &erasure)
        if let complaint = erasure.complaint { throw RunError.wrongState(complaint) }
        return erasure
    }

    /// - Parameter force: Whether to erase the runs that would be ``Erasure/kept``.
    package func erase(_ owner: RunOwner, force: Bool, patience: Duration, by: String) async throws -> Erasure {
        let deadline: Instant = client.runtime.now.advanced(by: patience)
        var erasure: Erasure = Erasure()
        // An erasure that fails halfway has deleted runs too.
        defer { Audit.record(.erase, run: nil, by: by, owner.auditFields.merging(["runs": "\(erasure.runs)"]) { $1 }) }
        // No run leads to these checkpoints any more.
        for part in store.partitions.all { while try await part.sweepCheckpoints() {} }
        for owner in try await owners(meantBy: owner) where erasure.active.isEmpty {
            try await erase(owner, &erasure, force: force, until: deadline, by: by)
        }
        try await store.partitions.inTurn { part throws(RunError) in try await part.settleTombstones() }
        return erasure
    }

    /// Ends an erasure. It does so even if nothing was left to delete, because an earlier call may have failed here.
    package func rewriteFiles(after erasure: inout Erasure) async throws(RunError) {
        guard erasure.active.isEmpty else { return }
        do { erasure.unrewritten = try await client.rewriteAppendOnlyFiles() } catch { throw .store(error) }
    }

    /// The runs that an erasure would delete, cancel first, or keep. This changes nothing.
    package func previewErasure(of owner: RunOwner, force: Bool) async throws(RunError) -> Erasure {
        var erasure = Erasure()
        for owner in try await owners(meantBy: owner) {
            let found = try await runs(of: owner)
            let kept = force ? [:] : try await debts(of: found)
            erasure.keep(kept)
            for run in found where kept[run.id] == nil {
                erasure.runs += 1
                if !run.status.isOver { erasure.cancelled[run.id] = try await stepsToUndo(of: run.id) }
            }
        }
        return erasure
    }

    private func stepsToUndo(of run: String) async throws(RunError) -> [String] {
        try await effects.account(of: run)?.stepsToUndo ?? []
    }

    /// An owner, and for a thread also the threads that frameworks know by its name.
    package func owners(meantBy owner: RunOwner) async throws(RunError) -> [RunOwner] {
        guard case .thread(let name) = owner else { return [owner] }
        return [owner] + (try await checkpointThreads(named: name)).map { RunOwner.thread($0.runThread) }
    }

    private func erase(
        _ owner: RunOwner, _ erasure: inout Erasure, force: Bool, until deadline: Instant, by: String
    ) async throws {
        for schedule in try await schedules() where owner.owns(schedule.request) {
            if try await unschedule(schedule.name) { erasure.schedules += 1 }
        }
        var threadsInUse: Set<String> = []
        var wasEmpty = false
        while true {
            let all = try await runs(of: owner)
            let kept = force ? [:] : try await debts(of: all)
            let found = all.filter { kept[$0.id] == nil }
            let owing = all.filter { kept[$0.id] != nil && !$0.status.isOver }
            threadsInUse = Set(owing.compactMap(\.thread))
            // Such a run may pay its debt in a moment, and the work of an undo often begins only now.
            if client.runtime.now < deadline, owing.contains(where: { $0.status == .queued || $0.status == .running }),
                found.allSatisfy(\.status.isOver)
            {
                try await client.runtime.sleep(for: .milliseconds(100))
                continue
            }
            // A run that changes while the list is read may be missing from it, so the list must be empty twice.
            if found.isEmpty, wasEmpty {
                erasure.keep(kept)
                break
            }
            wasEmpty = found.isEmpty
            let active: [String] = found.filter { !$0.status.isOver }.map(\.id)
            guard active.isEmpty else {
                for run in active { erasure.cancelled[run] = try await stepsToUndo(of: run) }
                erasure.active = try await end(active, until: deadline, by: by)
                if erasure.active.isEmpty { continue }
                return
            }
            // Threads and children are found through runs, so they go first.
            for thread in Set(found.compactMap(\.thread)).subtracting(threadsInUse)
            where try await delete(thread: thread) {
                erasure.threads += 1
            }
            let databases: [OutboxReport] = try await outboxes(at: client.runtime.wallTime)
            for run in found.reversed().map(\.id) {
                try await announceErasure(of: run, to: databases)
                let store: RunStore = try await store.holding(run)
                try await store.restore(run)
                for thread in try await store.checkpoints(usedBy: run).keys
                where threadsInUse.isDisjoint(with: [thread.runThread, thread.name]) {
                    if try await store.delete(thread) { erasure.threads += 1 }
                }
                try await store.forgetCheckpoints(of: run)
                erasure.jobs += try await deleteJobs(of: run, in: store)
                if try await store.remove(run).text == "ok" { erasure.runs += 1 }
                _ = try await store.call(RunIndexScript.update, [RedisArgument(run)])
                if force { _ = try await effects.dismiss(run, ended: nil, by: by) }
            }
        }
        guard case .thread(let name) = owner, !threadsInUse.contains(name) else { return }
        if try await delete(thread: name) { erasure.threads += 1 }
    }

    /// - Returns: whether the thread had a memory or checkpoints.
    private func delete(thread: String) async throws(RunError) -> Bool {
        let store: RunStore = try await store.owning(thread: thread)
        var existed: Bool = try await store.delete(thread: thread)
        for candidate in CheckpointThread.all(ofRunThread: thread) where try await store.delete(candidate) {
            existed = true
        }
        return existed
    }

    /// The owner's runs, and all that they have led to. Each comes after the run through which it is found.
    private func runs(of owner: RunOwner) async throws(RunError) -> [RunInfo] {
        var tree = Effects.Tree(roots: try await effects.allRuns(matching: owner.filterWithStartedRuns).map(\.info.id))
        tree.mostRuns = .max
        tree.excludes = { !owner.mayOwn($0) }
        let ids = try await effects.account(of: tree).runs
        var found = try await listed(ids).map(\.info)
        // An undo inherits the context, but not the thread.
        guard case .thread = owner else { return found }
        for id in ids { found += try await effects.undoRuns(of: id) }
        return found
    }

    /// - Returns: the runs that have not ended at the deadline.
    private func end(_ runs: [String], until deadline: Instant, by: String) async throws -> [String] {
        var active: [(run: String, store: RunStore)] = []
        for run in runs {
            let store: RunStore = try await store.holding(run)
            _ = try await store.cancel(run, reason: "its data are erased", by: by)
            active.append((run, store))
        }
        while true {
            for (run, _) in active { await endIfUnattended(run) }
            let records: [RunRecord?] = try await active.concurrentMap { try await $0.store.record(of: $0.run) }
            active = zip(active, records).filter { $1?.status.isOver == false }.map(\.0)
            if active.isEmpty || client.runtime.now >= deadline { return active.map(\.run) }
            try await client.runtime.sleep(for: .milliseconds(100))
        }
    }

    /// Deletes the jobs of a run's calls and its webhooks, and the notes of its Celery tasks.
    /// - Returns: the number of these jobs.
    private func deleteJobs(of run: String, in store: RunStore) async throws -> Int {
        var names: Set<String> = []
        var notes: [RedisArgument] = []
        var attempts: [CallPlace: Int] = [:]
        for entry in try await store.entries(of: run) {
            switch entry.event {
            case .called(let place, _):
                let name: String = ToolContext(runID: run, step: place.step, index: place.index).workName
                // A call has at most as many generations as attempts.
                let note: String = ToolContext.taskNote(ToolContext.taskID(name, attempts[place] ?? 0))
                notes.append(RedisArgument(client.configuration.key(note)))
                attempts[place, default: 0] += 1
                names.insert(name)
            case .asked, .finished: names.insert("\(RunNames.stem(of: run))-w\(entry.number)")
            default: break
            }
        }
        _ = try await self.store.first.read(all: notes.map { RedisCommand("DEL", $0) })
        let ids: [JobID] = try names.map { try JobID($0) }
        // A limit or a unique key puts the job of a call into any partition.
        return try await self.store.partitions.concurrentMap { part in
            let replies: [RedisReply] = try await part.read(
                all: ids.map { RedisCommand("EXISTS", RedisArgument(part.keys.job($0))) })
            let existing: [JobID] = zip(ids, replies).filter { $1.integer == 1 }.map(\.0)
            for id in existing { try await part.discard(id, evenIfRunning: true) }
            return existing.count
        }.reduce(0, +)
    }
}

extension Erasure {
    fileprivate mutating func keep(_ debts: [String: [String]]) {
        if !debts.isEmpty { kept = debts.merging(kept ?? [:]) { new, _ in new } }
    }
}

/// The folders in which workers have a file with facts. An erasure must reach them all.
extension AgentRuns {
    package func record(library directory: String) async throws(RunError) {
        _ = try await store.first.send(RedisCommand("SADD", librariesKey, RedisArgument(directory)))
    }

    package func unrecord(library directory: String) async throws(RunError) {
        _ = try await store.first.send(RedisCommand("SREM", librariesKey, RedisArgument(directory)))
    }

    package func recordedLibraries() async throws(RunError) -> [String] {
        (try await store.first.send(RedisCommand("SMEMBERS", librariesKey)).array ?? []).compactMap(\.text)
    }

    private var librariesKey: RedisArgument { RedisArgument("\(store.keys.prefix):hf:libraries") }
}
