import HoldfastPostgres
import HoldfastRedis
import HoldfastRuntime

extension PostgresArchive {
    /// Makes this store the archive's only one, and accepts what either of them has lost. Where the archive has a
    /// later state of an item than the store knows of, that state counts.
    ///
    /// The store is refused until the last step, so an attempt that was interrupted can be repeated.
    /// - Returns: the items whose older state the store has given up.
    func attach(_ parts: [RunStore]) async throws(RunError) -> ArchiveCounts {
        func readRecords() async throws(RunError) -> [ArchiveRecord] {
            try await parts.concurrentMap { part throws(RunError) in try await part.archiveRecord() }
        }
        var records: [ArchiveRecord] = try await readRecords()
        guard let state = try await state() else {
            _ = try await open(parts)
            return ArchiveCounts()
        }
        for record in records {
            if let mismatch = ArchiveMismatch.ofIdentity(record, state, caller) { throw failure(mismatch) }
        }
        if state.version < ArchiveSchema.upgrades.count { try await upgrade() }
        let tokens: [Int64] = records.map(\.lastToken) + state.marks.values.joined().map(Mark.token(of:))
        let token: Int64 = max(state.written, tokens.max() ?? 0) + 1
        let mark: String = "\(token).\(LiveRuntime().randomHex(bytes: 4))"
        let marks: [String: JSONValue] = Dictionary(uniqueKeysWithValues: parts.map { ("\($0.index)", .texts([mark])) })
        let written: Int64? = try await query(
            "UPDATE \(Self.schema).archive SET store = $1, marks = $2 WHERE true RETURNING written::text",
            [.text(caller.address), .text(JSONValue.object(marks).text)]
        ).first?.number(0)
        // No mover can write now, so these records cover all that this store has written.
        records = try await readRecords()
        let (superseded, hasLaterRows) = try await supersede(in: parts, after: records.map(\.horizon))
        let rest: [RedisArgument] = [
            RedisArgument(mark), RedisArgument(max(token, written ?? 0)), hasLaterRows ? 1 : 0,
        ]
        for (part, record) in zip(parts, records)
        where try await part.callOnce(ArchiveScripts.attach, admission(id: state.id, record) + rest).isNull {
            let message: String = "the store has restarted or failed over meanwhile: attach it again"
            throw .store(RedisError(.disconnected, .notSent, message, server: part.client.server))
        }
        return superseded
    }

    /// An item that the archive has got after the store's backup.
    private struct LaterItem {
        let kind: ArchiveKind
        let name: String
        let token: Int64
        let partition: Int
        /// Only a thread needs it.
        let head: [UInt8]
        /// For the first run of a chain: the newest one.
        let latest: String?
    }

    private func supersede(
        in parts: [RunStore], after horizons: [Int64]
    ) async throws(RunError) -> (ArchiveCounts, hasLaterRows: Bool) {
        var counts: ArchiveCounts = ArchiveCounts()
        var hasLaterRows: Bool = false
        var chains: [String: [LaterItem]] = [:]
        var last: String?
        repeat {
            // One page of keys at a time, so that no statement has to scan the whole table.
            let rows: [Row] = try await query(
                """
                SELECT replace(key::text, '-', ''), kind, token::text, CASE WHEN token > $2 THEN head END
                FROM \(Self.schema).item WHERE $1::uuid IS NULL OR key > $1 ORDER BY item.key LIMIT 500
                """, [.text(last), .number(horizons.min())])
            last = rows.last?.text(0)
            var items: [LaterItem] = []
            for row in rows where row.columns[3] != nil {
                guard let kind = row.text(1).flatMap(ArchiveKind.init(rawValue:)),
                    let item = try? ArchivedItem(token: row.number(2) ?? 0, expires: nil, head: row.bytes(3)),
                    let index = parts.indices.first(where: { Self.key(kind, item.name, in: $0) == row.text(0) }),
                    item.token > horizons[index]
                else { continue }
                hasLaterRows = true
                let later = LaterItem(
                    kind: kind, name: item.name, token: item.token, partition: index,
                    head: kind == .thread ? item.packedHead : [], latest: item.latest)
                if kind == .run, let first = item.chain {
                    chains[first, default: []].append(later)
                } else {
                    items.append(later)
                }
            }
            try await replace(items, in: parts, &counts)
        } while last != nil
        // A chain whose end the archive lacks is a live workflow, and goes on from the backup as any live run does.
        for runs in chains.values {
            guard let end = runs.compactMap(\.latest).first, runs.contains(where: { $0.name == end }) else { continue }
            for start in stride(from: 0, to: runs.count, by: 500) {
                try await replace(Array(runs[start...].prefix(500)), in: parts, &counts)
            }
        }
        return (counts, hasLaterRows)
    }

    private func replace(_ items: [LaterItem], in parts: [RunStore], _ counts: inout ArchiveCounts)
        async throws(RunError)
    {
        let cancellation: RunEvent = .cancelled(reason: "the archive has a run above it as ended", by: "")
        for (partition, own) in Dictionary(grouping: items, by: \.partition) {
            var arguments = [RedisArgument(cancellation.json.text)]
            for item in own {
                arguments += [
                    RedisArgument(item.kind.rawValue), RedisArgument(item.name), RedisArgument(item.token),
                    RedisArgument(item.head),
                ]
            }
            let reply: RedisReply = try await parts[partition].callOnce(ArchiveScripts.supersede, arguments)
            for kind in reply.array ?? [] { counts.add(1, of: kind.text == "run" ? .run : .thread) }
        }
    }
}
