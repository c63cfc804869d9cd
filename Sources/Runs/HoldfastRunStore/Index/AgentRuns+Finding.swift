import HoldfastJobs
package import HoldfastRedis
import HoldfastRuntime

extension AgentRuns {
    /// How many runs one page looks at, if it must check conditions that its index does not cover.
    private static let mostSeen: Int = 2000

    /// Finds runs. Those that changed last come first. The cost of a page does not grow with the number of runs.
    /// A list is no snapshot: a run that changes meanwhile moves to the front, so later pages may miss it.
    ///
    /// - Parameters:
    ///   - before: ``RunPage/next`` of the previous page.
    ///   - limit: The most runs on the page, at least 1.
    /// - Throws: ``RunError``
    public func find(_ filter: RunFilter, before: String? = nil, limit: Int = 50) async throws(RunError) -> RunPage {
        if let recorder = ClientCall.recorder {
            return try await recorder.record("run.find", [:], content: filter.compared) { _ in
                try await find(filter, before: before, limit: limit)
            }
        }
        var page = try await page(filter, before: before, limit: limit)
        let notes = try await effects.notes(of: page.runs.filter(\.info.status.isOver).map(\.info.id))
        for (index, run) in page.runs.enumerated() {
            guard let note = notes[run.info.id], note.created == run.info.created.microseconds else { continue }
            page.runs[index].unfinished = note.work.count
        }
        return page
    }

    /// The same without ``ListedRun/unfinished``, and never as a step of the calling workflow.
    func page(_ filter: RunFilter, before: String? = nil, limit: Int) async throws(RunError) -> RunPage {
        var cursor: IndexPlace?
        if let before { cursor = try IndexPlace(before) }
        let limit: Int = max(1, limit)
        let sources: [RunStore.Source] = try await store.partitions.gather { part throws(RunError) in
            try await part.smallestSource(for: filter)
        }
        let archived: (any ArchivedRuns)? = try await store.archivedRuns(matching: filter)
        var page: RunPage = RunPage(runs: [], next: nil, count: nil)
        if filter.terms.count <= 1, let more = archived == nil ? 0 : try await archived?.count() {
            page.count = sources.map(\.size).reduce(more, +)
        }
        var seen: Int = 0
        while true {
            let wanted: Int = seen == 0 ? min(limit, .max - 1) + 1 : 200
            var (places, runs): ([IndexPlace], [ListedRun]) = try await candidates(
                in: sources, filter, before: cursor, limit: wanted)
            if let rows = try await archived?.page(before: cursor, limit: wanted) {
                let stored: Set<String> = Set(runs.map(\.info.id))
                runs += rows.compactMap { stored.contains($0.place.id) ? nil : $0.run }
                places = Array(Set(places + rows.map(\.place)).sorted(by: >).prefix(wanted))
            }
            // A run that has changed since its place was read belongs to an earlier page, if there is one.
            let expected: Set<IndexPlace> = Set(places)
            let mayHaveChanged: Set<String> = cursor == nil ? Set(places.map(\.id)) : []
            let matches: [ListedRun] = runs.filter {
                filter.matches($0) && (expected.contains($0.place) || mayHaveChanged.contains($0.info.id))
            }
            for run in matches.sorted(by: { $0.place > $1.place }) {
                guard page.runs.count < limit else {
                    page.next = page.runs.last?.place.text
                    return page
                }
                page.runs.append(run)
            }
            if places.count < wanted { break }
            (cursor, seen) = (places.last, seen + places.count)
            if seen >= Self.mostSeen {
                page.next = cursor?.text
                return page
            }
        }
        if before == nil { page.count = page.runs.count }
        return page
    }

    /// The ids of the runs of these workflows that have not ended.
    package func liveRuns(of names: [String]) async throws(RunError) -> [String] {
        var filter: RunFilter = RunFilter()
        (filter.agents, filter.statuses) = (names, [.queued, .running, .waiting])
        var (ids, cursor): (Set<String>, String?) = ([], nil)
        repeat {
            let page: RunPage = try await find(filter, before: cursor, limit: 200)
            ids.formUnion(page.runs.map(\.info.id))
            cursor = page.next
        } while cursor != nil
        return ids.sorted()
    }

    /// The next places of the store, and their runs.
    private func candidates(
        in sources: [RunStore.Source], _ filter: RunFilter, before cursor: IndexPlace?, limit: Int
    ) async throws(RunError) -> ([IndexPlace], [ListedRun]) {
        let found: [Set<IndexPlace>] = try await sources.concurrentMap { source throws(RunError) in
            var own: Set<IndexPlace> = try await source.runs.places(
                in: source.keys, filter, before: cursor, limit: limit)
            // A run may have moved to a set that was empty when the sets were counted.
            if cursor == nil, own.count < min(limit, source.size) {
                own = try await source.runs.places(in: source.allKeys, filter, before: nil, limit: limit)
            }
            return own.union(source.named)
        }
        let places: [IndexPlace] = Array(
            found.joined().filter { place in cursor.map { place < $0 } ?? true }.sorted(by: >).prefix(limit))
        let runs: [[ListedRun]] = try await Array(zip(sources, found)).concurrentMap { source, own throws(RunError) in
            try await source.runs.listed(Set(own.intersection(places).map(\.id)).sorted())
        }
        return (places, Array(runs.joined()))
    }

    /// These runs, in this order, without those that do not exist.
    package func listed(_ ids: [String]) async throws(RunError) -> [ListedRun] {
        if let id = ids.first, ids.count == 1 { return try await listed(one: id).map { [$0] } ?? [] }
        let stored: [ListedRun] = Array(
            try await store.partitions.gather { part throws(RunError) in try await part.listed(ids) }.joined())
        let others: Set<String> = Set(ids).subtracting(stored.map(\.info.id))
        guard !others.isEmpty, try await store.partitions.anyAvailable().checkedArchive() != nil else {
            return stored.ordered(like: ids, by: \.info.id)
        }
        let archived: [ListedRun?] = try await Array(others).concurrentMap { id throws(RunError) in
            try await listed(one: id)
        }
        return (stored + archived.compactMap(\.self)).ordered(like: ids, by: \.info.id)
    }

    private func listed(one id: String) async throws(RunError) -> ListedRun? {
        let part: RunStore = try await store.holding(id)
        return try await part.read(.run, id) { () async throws(RunError) in
            try await part.listed([id]).first
        } archived: { item throws(RunError) in
            try item.listed?.opened(with: part.cipher)
        }
    }

    /// Lets the index catch up with the runs that have changed. The first call on a store reads all of them.
    /// - Returns: Whether that took more than one call in some partition.
    @discardableResult
    package func updateIndex() async throws(RunError) -> Bool {
        try await store.partitions.gather { part throws(RunError) in try await part.updateIndex() }.contains(true)
    }
}

extension RunStore {
    package func listed(_ ids: [String]) async throws(RunError) -> [ListedRun] {
        var found: [Stored] = try await read(ids)
        let stale: [String] = zip(ids, found).filter { !Self.agree($1.record, $1.entry) }.map(\.0)
        if !stale.isEmpty {
            // A store that is full, or a user who may only read, still shows the runs, without their labels.
            for start in stride(from: 0, to: stale.count, by: 100) {
                _ = try? await call(RunIndexScript.update, stale[start...].prefix(100).map { RedisArgument($0) })
            }
            found = try await read(ids)
        }
        var runs: [ListedRun] = []
        for case (let record?, let entry, let below) in found {
            let isSameRun: Bool = entry["created"]?.string == String(record.created.microseconds)
            runs.append(try ListedRun(record, entry: isSameRun ? entry : .null, below: below).opened(with: cipher))
        }
        return runs
    }

    @discardableResult
    func updateIndex() async throws(RunError) -> Bool {
        var wasBehind: Bool = false
        while try await call(RunIndexScript.update, []).integer == 1 { wasBehind = true }
        return wasBehind
    }

    /// Counts a change of a run, and now and then lets the index catch up. So the first list has little left to do,
    /// even if nobody has looked for weeks. One call of the script covers more than so many changes.
    package func noteChangeForIndex() async {
        struct Changes { var count: Int = 0 }
        let isDue = client.storage.change(Changes()) { changes in
            changes.count += 1
            return changes.count.isMultiple(of: 50)
        }
        // A failure shows in the next list that needs the index.
        if isDue { _ = try? await call(RunIndexScript.update, []) }
    }

    func indexKey(_ name: String) -> RedisArgument { RedisArgument(key(.index, name)) }

    /// Sends commands that change nothing, in one round trip.
    package func read(all commands: [RedisCommand]) async throws(RunError) -> [RedisReply] {
        guard !commands.isEmpty else { return [] }
        do throws(RedisError) {
            var replies: [RedisReply] = []
            for outcome in try await client.pipeline(commands.map(\.idempotent)) { replies.append(try outcome.get()) }
            return replies
        } catch { throw .store(error) }
    }

    private typealias Stored = (record: RunRecord?, entry: JSONValue, below: RunBudget?)

    private func read(_ ids: [String]) async throws(RunError) -> [Stored] {
        let index: RedisArgument = RedisArgument("\(keys.prefix):hf:index")
        let replies: [RedisReply] = try await read(
            all: ids.flatMap { id in
                [
                    RedisCommand("HMGET", arguments: [RedisArgument(recordKey(id))] + RunRecord.fields),
                    RedisCommand("HGET", index, RedisArgument(id)),
                    RedisCommand("HGET", RedisArgument(recordKey(id)), RunField.below.argument),
                ]
            })
        return ids.enumerated().map { number, id in
            // The script cuts texts after some bytes, perhaps within a character.
            let text: String = String(decoding: replies[3 * number + 1].bytes ?? [], as: UTF8.self)
            return (
                RunRecord(run: id, replies[3 * number]), (try? JSONValue(text: text)) ?? .null,
                RunBudget(text: replies[3 * number + 2].text)
            )
        }
    }

    private static func agree(_ record: RunRecord?, _ entry: JSONValue) -> Bool {
        guard let record else { return entry == .null }
        return entry["status"]?.string == record.status.rawValue
            && entry["updated"]?.string == String(record.updated.microseconds / 1000)
    }

    /// Where one partition has the matches of a filter.
    fileprivate struct Source: Sendable {
        let runs: RunStore
        /// Sorted sets, and how many runs they have.
        let keys: [RedisArgument]
        let size: Int
        /// The same sets, and those that are empty.
        var allKeys: [RedisArgument] = []
        /// Ids have no set of their own.
        var named: [IndexPlace] = []
    }

    /// The sorted sets that together have all matches and the fewest other runs.
    fileprivate func smallestSource(for filter: RunFilter) async throws(RunError) -> Source {
        let statuses: [String] = RunStatus.allCases.filter { filter.statuses.isEmpty || filter.statuses.contains($0) }
            .map(\.rawValue)
        var sources: [[RedisArgument]] = filter.terms.map { terms in
            statuses.flatMap { status in terms.map { indexKey("\(status):\($0)") } }
        }
        if sources.isEmpty {
            sources = [statuses.map { RedisArgument(key(.runs, $0)) }]
        } else {
            try await updateIndex()
        }
        let (from, before) = filter.milliseconds
        var sizes: ArraySlice<RedisReply> = try await read(
            all: sources.joined().map { RedisCommand("ZCOUNT", $0, RedisArgument(from), RedisArgument("(\(before)")) }
        )[...]
        var best: Source = Source(runs: self, keys: [], size: .max)
        for keys in sources {
            let counts: [Int] = sizes.prefix(keys.count).map { Int($0.integer ?? 0) }
            sizes = sizes.dropFirst(keys.count)
            let size: Int = counts.reduce(0, +)
            if size < best.size {
                best = Source(runs: self, keys: zip(keys, counts).filter { $1 > 0 }.map(\.0), size: size, allKeys: keys)
            }
        }
        if let id = filter.text { best.named = try await listed([id]).filter(filter.matches).map(\.place) }
        return best
    }

    /// The next members of each set, and all that have the cursor's time.
    fileprivate func places(
        in keys: [RedisArgument], _ filter: RunFilter, before cursor: IndexPlace?, limit: Int
    ) async throws(RunError) -> Set<IndexPlace> {
        let (from, before) = filter.milliseconds
        let end: RedisArgument = RedisArgument("(\(min(before, cursor?.score ?? .max))")
        var commands: [RedisCommand] = keys.map {
            RedisCommand(
                "ZREVRANGEBYSCORE", $0, end, RedisArgument(from), "WITHSCORES", "LIMIT", 0, RedisArgument(limit))
        }
        if let time = cursor.map({ RedisArgument($0.score) }) {
            commands += keys.map { RedisCommand("ZRANGEBYSCORE", $0, time, time, "WITHSCORES") }
        }
        return Set(try await read(all: commands).flatMap(IndexPlace.all))
    }
}
