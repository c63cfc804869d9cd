import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime

extension AgentRuns {
    /// The state of a run.
    /// - Returns: nil if the run does not exist, or no longer.
    /// - Throws: ``RunError``
    public func info(_ run: String) async throws(RunError) -> RunInfo? {
        guard let recorder = ClientCall.recorder else { return try await committedRecord(of: run).map(RunInfo.init) }
        return try await recorder.record("run.info", ["run": .string(run)]) { _ in
            try await committedRecord(of: run).map(RunInfo.init)
        }
    }

    /// The same, but never as a step of the calling workflow, and without a look at the outboxes.
    package func currentInfo(_ run: String) async throws(RunError) -> RunInfo? {
        try await store.holding(run).record(of: run).map(RunInfo.init)
    }

    /// Lists runs. The last changed come first.
    ///
    /// - Parameter statuses: Limits the list to runs with these statuses. Empty for all runs.
    /// - Throws: ``RunError``
    public func list(_ statuses: Set<RunStatus> = [], limit: Int = 100) async throws(RunError) -> [RunInfo] {
        if let recorder = ClientCall.recorder {
            return try await recorder.record("run.find", [:], content: .texts(statuses.map(\.rawValue))) { _ in
                try await list(statuses, limit: limit)
            }
        }
        let parts: [[RunInfo]] = try await store.partitions.gather { part throws(RunError) in
            try await part.list(statuses, limit: limit)
        }
        var filter: RunFilter = RunFilter()
        filter.statuses = statuses
        let stored: Set<String> = Set(parts.joined().map(\.id))
        let archived: [RunInfo]? = try await store.archivedRuns(matching: filter)?
            .page(before: nil, limit: max(1, limit)).compactMap { stored.contains($0.place.id) ? nil : $0.run?.info }
        return Array((parts.joined() + (archived ?? [])).sorted { $0.updated > $1.updated }.prefix(limit))
    }

    /// The entries of a run's journal after a number, oldest first.
    ///
    /// - Throws: ``RunError``, also `notFound`.
    public func entries(of run: String, after number: Int = 0, limit: Int? = nil) async throws(RunError) -> [RunEntry] {
        let store: RunStore = try await store.holding(run)
        let entries = try await store.entries(of: run, after: number, limit: limit)
        if entries.isEmpty, try await store.record(of: run) == nil { throw Self.notFound(run) }
        return entries
    }

    /// The newest entries of a run's journal, oldest first.
    ///
    /// - Throws: ``RunError``, also `notFound`.
    package func newest(of run: String, limit: Int) async throws(RunError) -> [RunEntry] {
        let store: RunStore = try await store.holding(run)
        let command = RedisCommand(
            "XREVRANGE", RedisArgument(store.key(.journal, run)), "+", "-", "COUNT", RedisArgument(limit))
        var entries: [RunEntry] = []
        for entry in (try await store.send(command).array ?? []).reversed() {
            entries.append(try RunEntry(entry, of: run, store.cipher))
        }
        guard entries.isEmpty else { return entries }
        guard let record = try await store.record(of: run) else { throw Self.notFound(run) }
        return try await store.entries(of: run, after: max(0, record.entries - limit), limit: limit)
    }

    /// Passes the entries of a run's journal after a number to `body`, also new ones as they arrive, until the run is
    /// over or `body` returns false.
    ///
    /// - Parameters:
    ///   - onText: Gets the text of an answer in pieces while the model writes it. Pieces may be lost; the entry
    ///     `answered` has the whole text. ``stream(of:after:_:)`` loses none.
    ///   - onDelay: Gets the reason when a request to the model failed and is sent again, and when a worker cannot
    ///     execute the run.
    ///   - body: Returns whether to continue.
    /// - Throws: ``RunError``, also `notFound`; `CancellationError`; and what `body` throws.
    public func follow(
        _ run: String, after number: Int = 0, onText: (String) throws -> Void = { _ in },
        onDelay: (String) throws -> Void = { _ in }, _ body: (RunEntry) async throws -> Bool
    ) async throws {
        let part: RunStore = try await store.holding(run)
        var runs: AgentRuns = self
        runs.store.located = (run, part)
        try await part.withSubscriber { try await runs.follow(run, after: number, $0, onText, onDelay, body) }
    }

    private func follow(
        _ run: String, after number: Int, _ subscriber: RedisSubscriber, _ onText: (String) throws -> Void,
        _ onDelay: (String) throws -> Void, _ body: (RunEntry) async throws -> Bool
    ) async throws {
        var last = number
        // The store may have no room for another connection.
        while await !subscriber.connects(within: .seconds(1)) {
            guard try await pass(run, after: &last, to: body) else { return }
            try await client.runtime.sleep(for: Self.pollInterval)
        }
        let part: RunStore = try await store.holding(run)
        for await event in subscriber.messages(on: part.key(.watch, run)) {
            if event == .interrupted { continue }
            if case .message(let bytes) = event {
                switch RunSignal(bytes, of: run, part.cipher) {
                case .news: break
                case .streamed(let entries):
                    for text in entries.compactMap(\.answerText) { try onText(text) }
                    continue
                case .delay(let reason):
                    try onDelay(reason)
                    continue
                }
            }
            guard try await pass(run, after: &last, to: body) else { return }
        }
        try Task.checkCancellation()
        // The subscription was refused, because the store's user lacks the channel.
        while try await pass(run, after: &last, to: body) { try await client.runtime.sleep(for: Self.pollInterval) }
    }

    static let pollInterval: Duration = .milliseconds(250)

    /// Passes on the entries that the journal has now.
    /// - Returns: whether more are wanted, and may come.
    private func pass(_ run: String, after last: inout Int, to body: (RunEntry) async throws -> Bool) async throws
        -> Bool
    {
        while true {
            let entries: [RunEntry] = try await entries(of: run, after: last, limit: 100)
            for entry in entries {
                last = entry.number
                guard try await body(entry) else { return false }
                if case .finished = entry.event, try await currentInfo(run)?.status.isOver != false { return false }
            }
            if entries.count < 100 { return true }
        }
    }

    /// Waits for the end of a run, and of the runs that continue it.
    ///
    /// - Parameter patience: The longest wait.
    /// - Returns: the state of the newest of these runs, which may not have ended.
    /// - Throws: ``RunError``, also `notFound`; `CancellationError`.
    public func wait(for run: String, patience: Duration) async throws -> RunInfo {
        if let recorder = ClientCall.recorder {
            return try await recorder.recordWait("run.wait", ["run": .string(run)]) { _ in
                try await wait(for: run, patience: patience)
            }
        }
        let runtime = client.runtime
        let deadline = runtime.now.advanced(by: patience)
        var newest: String = try await latest(of: run)
        var hasRelayed = false
        while true {
            _ = await runtime.race(until: deadline) { [newest] in try? await follow(newest) { _ in true } }
            try Task.checkCancellation()
            let state: RunInfo? = try await currentInfo(newest)
            let next: String = try await latest(of: run)
            if next == newest {
                if let state { return state }
                guard !hasRelayed, await relayFromOutboxes(run) else { throw Self.notFound(run) }
                hasRelayed = true
            }
            newest = next
        }
    }

    /// How a run ended. Nil if it has not ended.
    /// - Throws: ``RunError``, also `notFound`.
    public func end(of run: String) async throws(RunError) -> RunEnd? {
        if let recorder = ClientCall.recorder {
            let json = try await recorder.record("run.result", ["run": .string(run)]) { _ in
                try await self.end(of: run).map { RunEvent.finished($0).json } ?? JSONValue.null
            }
            guard json != .null, case .finished(let end) = try RunEvent(kind: "finished", json: json) else {
                return nil
            }
            return end
        }
        let store: RunStore = try await store.holding(run)
        guard let record = try await store.record(of: run) else { throw Self.notFound(run) }
        guard record.status.isOver else { return nil }
        guard case .finished(let end)? = try await store.entries(of: run, after: record.entries - 1).last?.event else {
            // It may have expired between the two reads.
            guard try await store.record(of: run) != nil else { throw Self.notFound(run) }
            throw .damaged("the run \(run) has ended, but its journal has no end")
        }
        return end
    }

    /// The secrets of a run's context. A completed run has none.
    package func secrets(of run: String) async throws(RunError) -> [String: String] {
        let store: RunStore = try await store.holding(run)
        guard let record = try await store.record(of: run) else { return [:] }
        return try await store.secrets(of: record)
    }

    package func isCancelled(_ run: String) async throws(RunError) -> Bool {
        try await store.holding(run).isCancelled(run)
    }

    package func newestEntry(of run: String) async throws(RunError) -> RunEntry? {
        let store: RunStore = try await store.holding(run)
        guard let record = try await store.record(of: run) else { throw Self.notFound(run) }
        return try await store.entries(of: run, after: record.entries - 1).last
    }

    package static func notFound(_ run: String) -> RunError {
        .notFound("there is no run \(run): it was never started, still waits in an outbox, has expired or was deleted")
    }
}

extension RunStore {
    fileprivate func list(_ statuses: Set<RunStatus>, limit: Int) async throws(RunError) -> [RunInfo] {
        var found: [RunInfo] = []
        for status in RunStatus.allCases where statuses.isEmpty || statuses.contains(status) {
            let reply = try await send(
                RedisCommand(
                    "ZREVRANGE", RedisArgument("\(keys.prefix):hf:runs:\(status.rawValue)"), 0,
                    RedisArgument(max(1, limit) - 1)))
            let ids = (reply.array ?? []).compactMap(\.text)
            let commands = ids.map { id in
                RedisCommand("HMGET", arguments: [RedisArgument(recordKey(id))] + RunRecord.fields)
            }
            let outcomes: [Result<RedisReply, RedisError>]
            do { outcomes = try await client.pipeline(commands) } catch { throw .store(error) }
            for (id, outcome) in zip(ids, outcomes) {
                let reply: RedisReply
                do { reply = try outcome.get() } catch { throw .store(error) }
                // A run whose record has expired stays in the index for a while.
                if let record = RunRecord(run: id, reply) { found.append(RunInfo(record)) }
            }
        }
        return found
    }
}
