import HoldfastRedis
import HoldfastRuntime

extension AgentRuns {
    /// A reader that has begun waits so long for a store that is away.
    private static let streamPatience: Duration = .seconds(60)

    /// Passes the events of a run's stream to `body` as they arrive, until the run is over or `body` returns false. It
    /// goes on while the run waits, and when another worker takes it over.
    ///
    /// - Parameter cursor: That of the last event that the reader has. Nil reads from the start.
    /// - Throws: ``RunError``, also `notFound` and `invalid`; `CancellationError`; and what `body` throws.
    public func stream(
        of run: String, after cursor: String? = nil, _ body: (RunStreamEvent) async throws -> Bool
    ) async throws {
        try await streamBatches(of: run, after: cursor) { events in
            for event in events where try await !body(event) { return false }
            return true
        }
    }

    /// - Parameter body: Gets the events that have arrived together. At a heartbeat there may be none.
    package func streamBatches(
        of run: String, after cursor: String?, heartbeat: Duration = .seconds(10),
        _ body: ([RunStreamEvent]) async throws -> Bool
    ) async throws {
        var merge: StreamMerge = StreamMerge(run: run, after: try StreamCursor(cursor))
        let store: RunStore = try await store.holding(run)
        let (inbox, runtime): (StreamInbox, any Runtime) = (StreamInbox(), client.runtime)
        if try await store.read(into: &merge) { inbox.requestRead() }
        let first: [RunStreamEvent] = merge.takeEvents()
        if !first.isEmpty, try await !body(first) { return }
        if merge.isOver { return }
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            group.addTask(executorPreference: store.client.strand.executor) {
                await store.withSubscriber {
                    await inbox.listen(to: $0.messages(on: store.key(.watch, run)), of: run, store.cipher)
                }
            }
            group.addTask { await inbox.poll(heartbeat: heartbeat, runtime) }
            while !merge.isOver {
                let news: StreamInbox.News = try await inbox.next()
                if news.hasReconnected { merge.rescan() }
                if news.needsRead || merge.apply(published: news.entries) {
                    if try await store.read(into: &merge, patience: Self.streamPatience) { inbox.requestRead() }
                }
                let events: [RunStreamEvent] = merge.takeEvents()
                if !events.isEmpty || news.isHeartbeat, try await !body(events) { return }
            }
        }
    }

    /// Like ``stream(of:after:_:)``, but returns when it has passed on the events that the store has now.
    package func streamSoFar(
        of run: String, after cursor: String?, _ body: (RunStreamEvent) async throws -> Bool
    ) async throws {
        var merge: StreamMerge = StreamMerge(run: run, after: try StreamCursor(cursor))
        let store: RunStore = try await store.holding(run)
        var hasMore: Bool = true
        while hasMore {
            hasMore = try await store.read(into: &merge)
            for event in merge.takeEvents() where try await !body(event) { return }
        }
    }

    /// Whether the cursor is that of the run's end.
    /// - Throws: ``RunError``, also `notFound` and `invalid`.
    package func isStreamOver(of run: String, after cursor: String?) async throws -> Bool {
        var merge: StreamMerge = StreamMerge(run: run, after: try StreamCursor(cursor))
        guard let info = try await currentInfo(run) else { throw Self.notFound(run) }
        if info.status.isOver { _ = try await store.holding(run).read(into: &merge) }
        return merge.isOver && merge.takeEvents().isEmpty
    }
}

extension RunStore {
    /// - Returns: whether the store has more.
    fileprivate func read(into merge: inout StreamMerge, patience: Duration = .zero) async throws -> Bool {
        let deadline: Instant = client.runtime.now.advanced(by: patience)
        while true {
            do {
                if let page = try await page(after: merge) { return merge.apply(page) }
                merge.reset()
            } catch {
                try Task.checkCancellation()
                guard error.redis?.isWorthRetrying == true, client.runtime.now < deadline else { throw error }
                try await client.runtime.sleep(for: AgentRuns.pollInterval)
                merge.rescan()
            }
        }
    }

    /// Nil if the store has lost what the cursor names.
    private func page(after merge: StreamMerge) async throws(RunError) -> StreamMerge.Page? {
        let (stream, journal): (StreamCursor.Mark, StreamCursor.Mark) = (merge.cursor.stream, merge.cursor.journal)
        let numbers: [Int] = [stream.number, stream.time, journal.number, journal.time, merge.scanned]
        let arguments: [RedisArgument] = [RedisArgument(merge.run)] + numbers.map { RedisArgument($0) }
        let rest: [ArchivedItem.Selection] = [
            ArchivedItem.Selection(.stream, numbers: stream.number...Int.max),
            ArchivedItem.Selection(.journal, numbers: journal.number...Int.max),
        ]
        let found: StreamMerge.Page?? = try await read(.run, merge.run, rest) {
            () async throws(RunError) -> StreamMerge.Page?? in
            let reply: [RedisReply] = try await call(StreamScripts.read, arguments).array ?? []
            return reply.first?.text == "none" ? .none : .some(try page(reply, of: merge.run))
        } archived: { item throws(RunError) -> StreamMerge.Page?? in
            .some(try item.page(after: merge, cipher))
        }
        guard let found else { throw AgentRuns.notFound(merge.run) }
        return found
    }

    private func page(_ reply: [RedisReply], of run: String) throws(RunError) -> StreamMerge.Page? {
        if reply.first?.text == "lost" { return nil }
        guard reply.count == 5, let status = reply[0].text.flatMap(RunStatus.init(rawValue:)) else {
            throw .damaged("the store gave an unknown reply")
        }
        var entries: [RunEntry] = []
        for entry in reply[3].array ?? [] { entries.append(try RunEntry(entry, of: run, cipher)) }
        return StreamMerge.Page(
            isOver: status.isOver, journalLength: Int(reply[1].integer ?? 0), scanned: Int(reply[2].integer ?? 0),
            journal: entries, stream: try StreamEntry.all(in: (reply[4].bytes ?? [])[...], of: run, cipher))
    }
}
