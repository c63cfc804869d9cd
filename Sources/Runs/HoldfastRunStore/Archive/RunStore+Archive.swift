import HoldfastCrypto
import HoldfastJobs
package import HoldfastRedis

/// Finds the items of one partition that have moved to the archive; see ``ArchiveGate``.
extension RunStore {
    package var index: Int { client.configuration.partition?.index ?? 0 }
    package var hasArchiveURL: Bool { whole.configuration.archiveURL != nil }
    package var archiveKey: RedisArgument { RedisArgument("\(keys.prefix):hf:archive") }

    package func overridesKey(_ kind: ArchiveKind) -> RedisArgument { RedisArgument(key(.archive, kind.rawValue)) }

    package func archiveRecord() async throws(RunError) -> ArchiveRecord {
        guard let record = ArchiveRecord(try await callOnce(ArchiveGate.describe, [])) else {
            throw .damaged("the store gave an unknown reply")
        }
        return record
    }

    /// Whether this process has an archive's URL, or the store has moved items to one.
    package func hasArchive() async throws(RunError) -> Bool {
        if hasArchiveURL { return true }
        return try await !send(RedisCommand("HGET", archiveKey, "moved")).isNull
    }

    /// - Returns: nil if there is no archive.
    /// - Throws: `store` if this process lacks the store's archive, or if the two do not agree.
    package func checkedArchive() async throws(RunError) -> (any RunArchive)? {
        guard try await hasArchive() else { return nil }
        let archive: any RunArchive = try archiveType.init(of: self)
        return try await archive.check(try await archiveRecord(), of: self) ? archive : nil
    }

    private struct CheckedServer: Hashable {
        let runID: String
        let database: Int
        let prefix: String
    }

    /// Must precede the work of a run. A server that has started or taken over may have an older copy of the store,
    /// with live runs that have ended since, and only the archive can tell. It is asked once for each such server.
    package func checkServer() async throws(RunError) {
        let runID: String
        do {
            try await client.checkDurability()
            runID = try await client.serverRunID()
        } catch { throw .store(error) }
        let server = CheckedServer(runID: runID, database: client.configuration.database, prefix: keys.prefix)
        if client.storage.change(Set<CheckedServer>(), { $0.contains(server) }) { return }
        if try await hasArchive() {
            let record: ArchiveRecord = try await archiveRecord()
            if record.checkedServer != record.server {
                try await archiveType.init(of: self).admitServer(record, of: self)
            }
        }
        client.storage.change(Set<CheckedServer>()) { _ = $0.insert(server) }
    }

    /// Runs a script that begins with ``ArchiveGate/lua``, and first restores the items that it needs.
    /// - Parameter answering: May give the script's reply from the head of such an item, which then stays where it is.
    package func callGated(
        _ script: RedisScript, _ arguments: [RedisArgument], isIdempotent: Bool = true,
        answering: ((ArchiveKind, ArchivedItem) -> RedisReply?)? = nil
    ) async throws(RunError) -> RedisReply {
        while true {
            let reply: RedisReply = try await callOnce(script, arguments, isIdempotent: isIdempotent)
            guard let question = ArchiveGate.Question(reply) else { return reply }
            let archive: any RunArchive = try archiveType.init(of: self)
            var item: ArchivedItem? = try await archive.item(
                for: question, of: self, with: answering == nil ? ArchivedItem.Selection.all : [])
            if let answering, let head = item {
                if let answer = answering(question.kind, head) { return answer }
                item = try await archive.item(for: question, of: self, with: ArchivedItem.Selection.all)
            }
            try await archive.restore(item, question, to: self)
        }
    }

    /// Runs such a script, whose reply may be a question.
    package func callOnce(
        _ script: RedisScript, _ arguments: [RedisArgument], isIdempotent: Bool = true
    ) async throws(RunError) -> RedisReply {
        try await call(script, arguments + [hasArchiveURL ? 1 : 0], isIdempotent: isIdempotent)
    }

    /// Copies a run back into the store, if it is in the archive.
    package func restore(_ run: String) async throws(RunError) {
        _ = try await callGated(ArchiveGate.locate, ["run", RedisArgument(run)])
    }

    /// Reads something of an item, wherever that is. It copies nothing into the store.
    /// - Parameter stored: Returns nil if the store has nothing, which does not yet tell whether it has the item.
    package func read<Value>(
        _ kind: ArchiveKind, _ name: String, _ selections: [ArchivedItem.Selection] = [],
        stored: () async throws(RunError) -> Value?, archived: (ArchivedItem) throws(RunError) -> Value?
    ) async throws(RunError) -> Value? {
        var override: RedisReply?
        while true {
            if let value = try await stored() { return value }
            let reply: RedisReply = try await callOnce(
                ArchiveGate.locate, [RedisArgument(kind.rawValue), RedisArgument(name)])
            if let question = ArchiveGate.Question(reply) {
                let archive: any RunArchive = try archiveType.init(of: self)
                guard let item = try await archive.item(for: question, of: self, with: selections) else { return nil }
                return try archived(item)
            }
            // With the same override before and after the read, the item was in the store all the time.
            if reply.isNull || reply == override { return nil }
            override = reply
        }
    }

    /// A field of a thread's hash, wherever that is.
    func field(_ field: String, ofThread thread: String) async throws(RunError) -> [UInt8]? {
        try await read(.thread, thread) { () async throws(RunError) in
            try await send(RedisCommand("HGET", RedisArgument(key(.thread, thread)), RedisArgument(field))).bytes
        } archived: {
            $0.fields[field]?.bytes
        }
    }

    /// An attachment or a large entry of a run, wherever that is.
    func file(_ field: String, of run: String) async throws(RunError) -> [UInt8]? {
        let stored: [UInt8]? = try await read(.run, run, [ArchivedItem.Selection(.files, field: field)]) {
            () async throws(RunError) in
            try await send(RedisCommand("HGET", RedisArgument(key(.files, run)), RedisArgument(field))).bytes
        } archived: { item throws(RunError) in
            try item.content(of: .files).last?.bytes
        }
        guard let stored else { return nil }
        return try cipher.open(stored, for: .file(of: run), as: .binary)
    }

    /// The fields and the values of all of them in turn, as they are stored.
    func files(of run: String) async throws(RunError) -> [RedisReply] {
        try await read(.run, run, [ArchivedItem.Selection(.files)]) { () async throws(RunError) -> [RedisReply]? in
            let reply: RedisReply = try await send(RedisCommand("HGETALL", RedisArgument(key(.files, run))))
            return reply.array?.isEmpty == false ? reply.array : nil
        } archived: { item throws(RunError) in
            try item.content(of: .files)
        } ?? []
    }

    /// Deletes the rows of the items that were deleted here. Until then, tombstones hide them.
    package func settleTombstones() async throws(RunError) {
        while true {
            let replies: [RedisReply] = try await read(
                all: ArchiveKind.allCases.map {
                    RedisCommand("ZRANGEBYSCORE", overridesKey($0), "-inf", "(0", "WITHSCORES", "LIMIT", 0, 500)
                })
            let found: [[IndexPlace]] = replies.map(IndexPlace.all)
            guard found.contains(where: { !$0.isEmpty }), try await hasArchive() else { return }
            let archive: any RunArchive = try archiveType.init(of: self)
            for (kind, tombstones) in zip(ArchiveKind.allCases, found) where !tombstones.isEmpty {
                try await archive.settle(tombstones, of: kind, in: self)
            }
            if found.allSatisfy({ $0.count < 500 }) { return }
        }
    }
}

extension PartitionedRunStore {
    /// - Returns: nil if there is no archive, or if the filter wants only runs that have not ended.
    package func archivedRuns(matching filter: RunFilter) async throws(RunError) -> (any ArchivedRuns)? {
        guard filter.statuses.isEmpty || filter.statuses.contains(where: \.isOver) else { return nil }
        return try await partitions.anyAvailable().checkedArchive()?.runs(matching: filter, in: self)
    }

    /// The part whose archived run has this id. Nil without an archive's URL; reading the run then says so.
    func archiving(_ run: String) async throws(RunError) -> RunStore? {
        guard first.hasArchiveURL else { return nil }
        let parts: [RunStore] = partitions.all
        for index in try await archiveType.init(of: first).partitions(of: run, in: self) {
            if try await parts[index].record(of: run) != nil { return parts[index] }
        }
        return nil
    }
}
