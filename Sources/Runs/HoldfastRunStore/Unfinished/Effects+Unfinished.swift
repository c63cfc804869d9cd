import HoldfastJobs
import HoldfastRedis
package import HoldfastRuntime

/// Lists and dismisses the work that ended runs still owe.
extension Effects {
    /// The runs with unfinished work. The oldest come first.
    /// - Throws: ``RunError``
    public func unfinished(limit: Int = 100) async throws(RunError) -> [UnfinishedRun] {
        if let recorder = ClientCall.recorder {
            return try await recorder.record("run.unfinished", [:]) { _ in try await unfinished(limit: limit) }
        }
        guard limit > 0 else { return [] }
        let parts: [[UnfinishedRun]] = try await runs.store.partitions.gather { part throws(RunError) in
            let oldest = RedisCommand("ZRANGE", part.unfinishedKey(), 0, RedisArgument(limit - 1))
            return try await part.notes(of: (try await part.send(oldest).array ?? []).compactMap(\.text))
        }
        var found: [UnfinishedRun] = []
        for run in parts.joined().sorted(by: { $0.ended < $1.ended }).prefix(limit) {
            found.append(try await described(run))
        }
        return found
    }

    /// The work that one run still owes. Nil if there is none, or if the run has not ended.
    /// - Throws: ``RunError``
    public func unfinished(of run: String) async throws(RunError) -> UnfinishedRun? {
        if let recorder = ClientCall.recorder {
            return try await recorder.record("run.unfinished", ["run": .string(run)]) { _ in
                try await unfinished(of: run)
            }
        }
        guard let note = try await notes(of: [run])[run] else { return nil }
        return try await described(note)
    }

    /// Records that a person has dealt with all that a run owes. The run itself does not change.
    /// - Returns: false if the run owed nothing.
    /// - Throws: ``RunError``
    @discardableResult
    public func dismiss(_ run: String, by: String = "") async throws(RunError) -> Bool {
        guard let recorder = ClientCall.recorder else { return try await dismiss(run, ended: nil, by: by) }
        return try await recorder.record("run.dismiss", ["run": .string(run)]) { _ in
            try await dismiss(run, ended: nil, by: by)
        }
    }

    /// - Parameter ended: ``UnfinishedRun/ended``, as the person has seen it.
    /// - Throws: `wrongState` if the run has ended anew since.
    package func dismiss(_ run: String, ended: WallTime?, by: String) async throws(RunError) -> Bool {
        let arguments = [RedisArgument(run), ended.map { RedisArgument($0.microseconds / 1000) } ?? ""]
        // A deleted run no longer leads to its partition.
        let replies: [String?] = try await runs.store.partitions.gather { part throws(RunError) in
            try await part.call(UnfinishedScripts.dismiss, arguments).text
        }
        if replies.contains("changed") { throw .wrongState("the run \(run) has changed meanwhile: look at it again") }
        if replies.contains("ok") { Audit.record(.dismiss, run: run, by: by) }
        return replies.contains("ok")
    }

    /// The number of runs with unfinished work, by their agents.
    package func unfinishedCounts() async throws(RunError) -> [String: Int] {
        let replies: [RedisReply] = try await runs.store.partitions.gather { part throws(RunError) in
            try await part.send(RedisCommand("HGETALL", part.unfinishedKey(":counts")))
        }
        let pairs = replies.flatMap { Array(ArchivedItem.pairs($0.array ?? [])) }
        return Dictionary(pairs.map { ($0.key, $0.value.text.flatMap { Int($0) } ?? 0) }, uniquingKeysWith: +)
    }

    /// The notes of those of these runs that have one, without the runs' data.
    package func notes(of ids: [String]) async throws(RunError) -> [String: UnfinishedRun] {
        let parts: [[UnfinishedRun]] = try await runs.store.partitions.gather { part throws(RunError) in
            try await part.notes(of: ids)
        }
        return Dictionary(parts.joined().map { ($0.id, $0) }) { $1 }
    }

    private func described(_ note: UnfinishedRun) async throws(RunError) -> UnfinishedRun {
        var run = note
        var canResume = false
        let store = try await runs.store.holding(note.id)
        // A later run may have the id of one that has expired.
        if let record = try await store.record(of: note.id), record.created.microseconds == note.created,
            case .finished(let end)? = try await store.entries(of: note.id, after: record.entries - 1).last?.event
        {
            run.describe(by: end)
            if end.mayResume { canResume = try await runs.obstacleToResuming(run.id) == nil }
        }
        let undoable = canResume ? [] : try await undoable(among: run.work.compactMap(\.effect))
        for (index, work) in run.work.enumerated() {
            let canUndo = work.effect.map(undoable.contains) == true
            run.work[index].action = work.action(in: run.id, canResume: canResume, canUndo: canUndo)
        }
        return run
    }
}

extension PartitionedRunStore {
    /// Takes the work with this ``UnfinishedWork/key`` off the list.
    package func settle(_ key: String) async throws(RunError) {
        _ = try await partitions.gather { part throws(RunError) in
            try await part.call(UnfinishedScripts.settle, [RedisArgument(key)])
        }
    }
}

extension RunStore {
    fileprivate func unfinishedKey(_ suffix: String = "") -> RedisArgument {
        RedisArgument("\(keys.prefix):hf:unfinished\(suffix)")
    }

    fileprivate func notes(of ids: [String]) async throws(RunError) -> [UnfinishedRun] {
        guard !ids.isEmpty else { return [] }
        let command = RedisCommand("HMGET", arguments: [unfinishedKey(":notes")] + ids.map { RedisArgument($0) })
        return zip(ids, try await send(command).array ?? []).compactMap { UnfinishedRun($0, note: $1.text) }
    }
}
