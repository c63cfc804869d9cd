package import HoldfastJobs
package import HoldfastRedis
import HoldfastRuntime
import HoldfastValues

/// Reads the runs and journals of one partition, and calls the scripts that change them.
package struct RunStore: Sendable {
    package let client: RedisClient
    package let keys: RQKeys
    /// The client of all partitions.
    package let whole: RedisClient
    let archiveType: any RunArchive.Type

    init(_ client: RedisClient, of store: PartitionedRunStore) {
        precondition(!client.isPartitioned, "get the store of a partition from PartitionedRunStore")
        (self.client, keys, whole, archiveType) = (client, store.keys.on(client), store.client, store.archiveType)
    }

    /// The most entries in one reply.
    private static let page = 500

    /// The entries after a number, oldest first.
    /// - Parameter limit: The most entries. Nil for all.
    package func entries(of run: String, after number: Int = 0, limit: Int? = nil) async throws(RunError) -> [RunEntry]
    {
        try await journal(of: run, after: number, limit: limit).entries
    }

    /// The same entries, with their size.
    func journal(of run: String, after number: Int = 0, limit: Int? = nil) async throws(RunError)
        -> JournalCache.Journal
    {
        var journal: JournalCache.Journal = JournalCache.Journal()
        while true {
            let count = min(Self.page, (limit ?? .max) - journal.entries.count)
            guard count > 0 else { return journal }
            let page: [RedisReply] = try await page(of: run, after: journal.entries.last?.number ?? number, count)
            for entry in page {
                journal.entries.append(try RunEntry(entry, of: run, cipher))
                journal.bytes += MemoryLayout<RunEntry>.stride + (entry.array?.last?.array?.last?.bytes?.count ?? 0)
            }
            if page.count < count { return journal }
        }
    }

    private func page(of run: String, after last: Int, _ count: Int) async throws(RunError) -> [RedisReply] {
        let first: Int = min(max(last, 0), .max - Self.page - 1) + 1
        let selection: ArchivedItem.Selection = ArchivedItem.Selection(.journal, numbers: first...first + count - 1)
        return try await read(.run, run, [selection]) { () async throws(RunError) -> [RedisReply]? in
            let reply = try await send(
                RedisCommand(
                    "XRANGE", RedisArgument(key(.journal, run)), RedisArgument("(\(last)-0"), "+", "COUNT",
                    RedisArgument(count)))
            return reply.array?.isEmpty == false ? reply.array : nil
        } archived: { item throws(RunError) in
            try item.content(of: .journal).filter { selection.numbers.contains(StreamCursor.Mark(of: $0).number) }
        } ?? []
    }

    /// The record of a run. Nil if the run does not exist.
    package func record(of run: String) async throws(RunError) -> RunRecord? {
        try await read(.run, run) { () async throws(RunError) in
            try await storedRecord(of: run)
        } archived: {
            $0.record
        }
    }

    /// The record of a run that is not in the archive, where no live run is.
    package func storedRecord(of run: String) async throws(RunError) -> RunRecord? {
        let command = RedisCommand("HMGET", arguments: [RedisArgument(recordKey(run))] + RunRecord.fields)
        return RunRecord(run: run, try await send(command))
    }

    /// A run, and the runs below it that have not ended.
    package func tree(of run: String) async throws(RunError) -> Set<String> {
        var (tree, level): (Set<String>, [String]) = ([run], [run])
        while !level.isEmpty {
            let commands: [RedisCommand] = level.map {
                RedisCommand("SMEMBERS", RedisArgument(key(.children, $0))).idempotent
            }
            let replies: [Result<RedisReply, RedisError>]
            do { replies = try await client.pipeline(commands) } catch { throw .store(error) }
            level = []
            for reply in replies {
                let children: [RedisReply]
                do { children = try reply.get().array ?? [] } catch { throw .store(error) }
                level += children.compactMap(\.text).filter { tree.insert($0).inserted }
            }
        }
        return tree
    }

    /// The number of a run's children that have not ended.
    package func childCount(of run: String) async throws(RunError) -> Int {
        Int(try await send(RedisCommand("SCARD", RedisArgument(key(.children, run)))).integer ?? 0)
    }

    /// Those of the `candidates` that are in the ``tree(of:)`` of a run. It searches from the side that has fewer runs.
    func members(ofTree run: String, among candidates: Set<String>) async throws(RunError) -> Set<String> {
        if candidates.isEmpty { return [] }
        if try await childCount(of: run) <= candidates.count { return candidates.intersection(try await tree(of: run)) }
        var members: Set<String> = []
        for candidate in candidates {
            var (next, seen): (String?, Set<String>) = (candidate, [])
            while let one = next, one != run, seen.insert(one).inserted {
                next = try await storedRecord(of: one).flatMap { $0.status.isOver ? nil : $0.parent }
            }
            if next == run { members.insert(candidate) }
        }
        return members
    }

    /// The name of a key.
    /// - Parameter kind: One of the kinds that ``RunScripts`` lists.
    package func key(_ kind: RunStoreKey, _ name: String) -> String { "\(keys.prefix):hf:\(kind.rawValue):\(name)" }

    package func recordKey(_ run: String) -> String { keys.prefix + RunKey.infix + run }

    package func send(_ command: RedisCommand) async throws(RunError) -> RedisReply {
        do { return try await client.send(command.idempotent) } catch { throw .store(error) }
    }

    /// Runs a script that may be repeated. Adds the prefix as the first argument.
    package func call(
        _ script: RedisScript, _ arguments: [RedisArgument], isIdempotent: Bool = true
    ) async throws(RunError) -> RedisReply {
        do {
            if script.needsDurability { try await StoreFormat(client, keys).migrate() }
            return try await client.run(
                script, keys: [], arguments: [RedisArgument(keys.prefix)] + arguments, idempotent: isIdempotent)
        } catch { throw .store(error) }
    }
}

extension RunEntry {
    /// - Parameter reply: An entry in a reply of XRANGE.
    init(_ reply: RedisReply, of run: String, _ cipher: StoreCipher) throws(RunError) {
        guard let parts = reply.array, parts.count == 2, let id = parts[0].text,
            let number = id.split(separator: "-").first.flatMap({ Int($0) }), let values = parts[1].array
        else { throw .damaged("an entry has no number") }
        var fields: [String: RedisReply] = [:]
        for index in stride(from: 0, to: values.count - 1, by: 2) {
            fields[values[index].text ?? ""] = values[index + 1]
        }
        guard let kind = fields["kind"]?.text, let at = fields["at"]?.text.flatMap({ Int64($0) }),
            let data = fields["data"]?.bytes
        else { throw .damaged("the entry \(number) has no kind, time or data") }
        let clear: [UInt8]
        do { clear = try cipher.open(entry: data, kind, of: run) } catch {
            guard case .damaged(let reason) = error else { throw error }
            throw .damaged("the entry \(number) of the run \(run): \(reason)")
        }
        let json: JSONValue
        do { json = try JSONValue(bytes: clear) } catch { throw .damaged("the entry \(number) is \(error)") }
        try self.init(number: number, at: WallTime(microseconds: at), kind: kind, json: json)
    }
}
