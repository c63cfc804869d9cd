import HoldfastJobs
import HoldfastRedis

/// Finds the items of one partition that have moved to the archive; see ``ArchiveGate``.
extension RunStore {
    var index: Int { client.configuration.partition?.index ?? 0 }
    var hasArchiveURL: Bool { whole.configuration.archiveURL != nil }
    var archiveKey: RedisArgument { RedisArgument("\(keys.prefix):hf:archive") }

    func overridesKey(_ kind: ArchiveKind) -> RedisArgument { RedisArgument(key("archive", kind.rawValue)) }

    /// - Returns: nil if neither this process nor the store has an archive.
    /// - Throws: `store` if this process lacks the store's archive, or has another one.
    func checkedArchive() async throws(RunError) -> RunArchive? {
        let known: [RedisReply] = try await send(RedisCommand("HMGET", archiveKey, "id", "moved")).array ?? []
        guard hasArchiveURL || known.last?.isNull == false else { return nil }
        return try await archive(recorded: known.first?.text ?? "")
    }

    func archive(recorded: String) async throws(RunError) -> RunArchive {
        func refusal(_ message: String) -> RunError {
            .store(RedisError(.invalidConfiguration, .notSent, message, server: client.server))
        }
        guard let archive = try RunArchive(of: whole, prefix: keys.prefix) else {
            throw refusal("the store moves runs to an archive, and this process lacks its URL: set HOLDFAST_ARCHIVE")
        }
        let id: String = try await archive.settings(recorded: recorded).id
        if recorded.isEmpty, try await send(RedisCommand("HGET", archiveKey, "detached")).text == id {
            throw refusal(
                "the store was detached from this archive: unset HOLDFAST_ARCHIVE. To take it back, with the runs "
                    + "that were erased since, run 'holdfast agent archive --attach'")
        }
        return archive
    }

    /// - Throws: `store` if the archive has lost items of this partition.
    func check(_ archive: RunArchive) async throws(RunError) {
        try await archive.checkIsWhole(upTo: try await send(RedisCommand("HGET", archiveKey, "written")).integer ?? 0)
    }

    /// Runs a script that begins with ``ArchiveGate/lua``, and first restores the items that it needs.
    /// - Parameter answering: May give the script's reply from the head of such an item, which then stays where it is.
    func callGated(
        _ script: RedisScript, _ arguments: [RedisArgument], isIdempotent: Bool = true,
        answering: ((ArchiveKind, ArchivedItem) -> RedisReply?)? = nil
    ) async throws(RunError) -> RedisReply {
        while true {
            let reply: RedisReply = try await callOnce(script, arguments, isIdempotent: isIdempotent)
            guard let question = ArchiveGate.Question(reply) else { return reply }
            let archive: RunArchive = try await archive(recorded: question.archiveID)
            var item: ArchivedItem? = try await archive.item(
                question.kind, question.name, in: index, with: answering == nil ? ArchivedItem.Selection.all : [])
            if let answering, let head = item {
                if let answer = answering(question.kind, head) { return answer }
                item = try await archive.item(question.kind, question.name, in: index, with: ArchivedItem.Selection.all)
            }
            try await restore(item, from: archive, question)
        }
    }

    /// Runs such a script, whose reply may be a question.
    func callOnce(
        _ script: RedisScript, _ arguments: [RedisArgument], isIdempotent: Bool = true
    ) async throws(RunError) -> RedisReply {
        try await call(script, arguments + [hasArchiveURL ? 1 : 0], isIdempotent: isIdempotent)
    }

    /// Copies a run back into the store, if it is in the archive.
    func restore(_ run: String) async throws(RunError) {
        _ = try await callGated(ArchiveScripts.locate, ["run", RedisArgument(run)])
    }

    private func restore(
        _ item: ArchivedItem?, from archive: RunArchive, _ question: ArchiveGate.Question
    ) async throws(RunError) {
        let settings: RunArchive.Settings = try await archive.settings(recorded: question.archiveID)
        var arguments: [RedisArgument] =
            [question.kind.rawValue, question.name, question.stamp, settings.id].map { RedisArgument($0) }
            + [settings.hasItems || item != nil ? 1 : 0]
        if let item {
            arguments += [
                RedisArgument(item.token), item.expires.map { RedisArgument($0) } ?? "", RedisArgument(item.packedHead),
            ]
            for chunk in item.chunks { arguments += [RedisArgument(chunk.part.rawValue), RedisArgument(chunk.data)] }
        }
        _ = try await callOnce(ArchiveScripts.restore, arguments)
    }

    /// Reads something of an item, wherever that is. It copies nothing into the store.
    /// - Parameter stored: Returns nil if the store has nothing, which does not yet tell whether it has the item.
    func read<Value>(
        _ kind: ArchiveKind, _ name: String, _ selections: [ArchivedItem.Selection] = [],
        stored: () async throws(RunError) -> Value?, archived: (ArchivedItem) throws(RunError) -> Value?
    ) async throws(RunError) -> Value? {
        var override: RedisReply?
        while true {
            if let value = try await stored() { return value }
            let reply: RedisReply = try await callOnce(
                ArchiveScripts.locate, [RedisArgument(kind.rawValue), RedisArgument(name)])
            if let question = ArchiveGate.Question(reply) {
                let archive: RunArchive = try await archive(recorded: question.archiveID)
                guard let item = try await archive.item(kind, name, in: index, with: selections) else { return nil }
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
            try await send(RedisCommand("HGET", RedisArgument(key("thread", thread)), RedisArgument(field))).bytes
        } archived: {
            $0.fields[field]?.bytes
        }
    }

    /// An attachment or a large entry of a run, wherever that is.
    func file(_ field: String, of run: String) async throws(RunError) -> [UInt8]? {
        try await read(.run, run, [ArchivedItem.Selection(.files, field: field)]) { () async throws(RunError) in
            try await send(RedisCommand("HGET", RedisArgument(key("files", run)), RedisArgument(field))).bytes
        } archived: { item throws(RunError) in
            try item.content(of: .files).last?.bytes
        }
    }

    /// The fields and the values of all of them in turn.
    func files(of run: String) async throws(RunError) -> [RedisReply] {
        try await read(.run, run, [ArchivedItem.Selection(.files)]) { () async throws(RunError) -> [RedisReply]? in
            let reply: RedisReply = try await send(RedisCommand("HGETALL", RedisArgument(key("files", run))))
            return reply.array?.isEmpty == false ? reply.array : nil
        } archived: { item throws(RunError) in
            try item.content(of: .files)
        } ?? []
    }

    /// Deletes the rows of the items that were deleted here. Until then, tombstones hide them.
    func settleTombstones() async throws(RunError) {
        while true {
            let replies: [RedisReply] = try await read(
                all: ArchiveKind.allCases.map {
                    RedisCommand("ZRANGEBYSCORE", overridesKey($0), "-inf", "(0", "WITHSCORES", "LIMIT", 0, 500)
                })
            let found: [[IndexPlace]] = replies.map(IndexPlace.all)
            guard found.contains(where: { !$0.isEmpty }), let archive = try await checkedArchive() else { return }
            for (kind, tombstones) in zip(ArchiveKind.allCases, found) where !tombstones.isEmpty {
                try await archive.discard(tombstones, of: kind, in: index)
                _ = try await callOnce(
                    ArchiveScripts.settle,
                    [RedisArgument(kind.rawValue)]
                        + tombstones.flatMap { [RedisArgument($0.id), RedisArgument(-$0.score)] })
            }
            if found.allSatisfy({ $0.count < 500 }) { return }
        }
    }
}

extension PartitionedRunStore {
    /// The part whose archived run has this id. Nil without an archive's URL; reading the run then says so.
    func archiving(_ run: String) async throws(RunError) -> RunStore? {
        guard first.hasArchiveURL, let archive = try await first.checkedArchive() else { return nil }
        let parts: [RunStore] = partitions.all
        for index in try await archive.partitions(of: run, among: parts.count) {
            if try await parts[index].record(of: run) != nil { return parts[index] }
        }
        return nil
    }
}
