import HoldfastJobs
import HoldfastPostgres
import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// The PostgreSQL database to which ended runs and resting threads move. See ``ArchiveGate`` for the protocol.
///
/// Its failures are those of the store, so callers wait for it, or report it, in the same way.
struct PostgresArchive: Sendable {
    typealias Row = PostgresConnection.Row
    typealias Parameter = PostgresConnection.Parameter

    /// The row of the table `archive`.
    struct Settings: Sendable {
        let id: String
        let installation: String
        let store: String
        let moveAfter: Duration
        let keepFor: Duration?
        let hasItems: Bool
        /// The largest token that was ever written.
        let written: Int64
    }

    static let schema: String = ArchiveSchema.name
    private static let timeout: Duration = .seconds(30)
    private static let opened: Mutex<[PostgresURL: Settings]> = Mutex([:])

    private let pool: PostgresPool
    private let installation: String
    private let store: String

    /// - Returns: nil if the client has no archive.
    init?(of whole: RedisClient, prefix: String) throws(RunError) {
        guard let text = whole.configuration.archiveURL else { return nil }
        guard let url = PostgresURL(text) else {
            throw .store(RedisError(.invalidConfiguration, .notSent, "the archive's URL must begin with postgresql://"))
        }
        pool = .shared(for: url)
        installation = "the prefix \(whole.configuration.key(prefix)) in \(whole.partitions.count) partition(s)"
        store = "\(whole.configuration.location)/\(whole.configuration.database)"
    }

    var url: PostgresURL { pool.url }

    /// The settings, as this process has last read them.
    /// - Parameter recorded: The id that the store has recorded, which is empty if it has none. Nil checks nothing.
    @discardableResult
    func settings(recorded: String? = nil, isFresh: Bool = false) async throws(RunError) -> Settings {
        func fits(_ settings: Settings) -> Bool {
            recorded.map { $0.isEmpty ? settings.store == store : $0 == settings.id } ?? true
        }
        let known: Settings? = isFresh ? nil : Self.opened.withLock { $0[url] }
        let settings: Settings = if let known, fits(known) { known } else { try await open() }
        guard settings.installation == installation else {
            throw refusal("the archive belongs to a store with \(settings.installation): use another database")
        }
        guard !fits(settings) else { return settings }
        throw refusal(
            recorded == ""
                ? "the archive belongs to the store at \(settings.store): use another database. If this store has "
                    + "taken that one's place, run 'holdfast agent archive --attach'"
                : "the store has another archive: give the URL of that one. If it is lost for good, run "
                    + "'holdfast agent archive --detach'")
    }

    /// - Throws: `store` if the archive has lost items of this partition, as after a restore from a backup.
    func checkIsWhole(for part: RunStore) async throws(RunError) {
        let written: Int64 = try await part.send(RedisCommand("HGET", part.archiveKey, "written")).integer ?? 0
        guard try await settings().written < written, try await settings(isFresh: true).written < written else {
            return
        }
        throw refusal(
            "the archive has lost runs that the store has moved to it, so nothing more moves: restore a newer backup "
                + "of it, or accept the loss with 'holdfast agent archive --attach'")
    }

    /// Makes this store the archive's own.
    func attach() async throws(RunError) {
        try await settings()
        try await query("UPDATE \(Self.schema).archive SET store = $1 WHERE true", [.text(store)])
    }

    /// - Parameter keepFor: Nil changes nothing.
    func configure(moveAfter: Duration?, keepFor: Retention?) async throws(RunError) {
        let seconds: [Int64?] = [moveAfter.map { Retention.span($0) }, keepFor].map { $0?.wholeSeconds }
        try await query(
            """
            UPDATE \(Self.schema).archive SET move_after = coalesce($1, move_after),
                keep_for = nullif(coalesce($2, keep_for), -1) WHERE true
            """, seconds.map { .number($0) })
    }

    /// Runs a statement. All its columns must be `text` or `bytea`.
    @discardableResult
    func query(_ sql: String, _ parameters: [Parameter] = []) async throws(RunError) -> [Row] {
        try await use { try $0.query(sql, parameters, isBinary: true) }
    }

    /// Creates or upgrades the tables if that is needed. Otherwise it needs no right to write.
    private func open() async throws(RunError) -> Settings {
        let newID: String = LiveRuntime().randomHex(bytes: 16)
        let row: Row? = try await use { connection in
            if try Self.version(connection) < ArchiveSchema.upgrades.count {
                try connection.transaction { try upgrade(connection, newID) }
            }
            return try connection.query(
                """
                SELECT version, id, installation, store, move_after, keep_for, EXISTS (SELECT FROM \(Self.schema).item),
                    written
                FROM \(Self.schema).archive
                """
            ).first
        }
        guard let row, row.number(0) == Int64(ArchiveSchema.upgrades.count) else {
            throw refusal("a later version of Holdfast has upgraded the archive: use that version")
        }
        let settings: Settings = Settings(
            id: row.text(1) ?? "", installation: row.text(2) ?? "", store: row.text(3) ?? "",
            moveAfter: .seconds(row.number(4) ?? 0), keepFor: row.number(5).map { .seconds($0) },
            hasItems: row.text(6) == "t", written: row.number(7) ?? 0)
        Self.opened.withLock { $0[url] = settings }
        return settings
    }

    private static func version(_ connection: PostgresConnection) throws -> Int {
        let sql: String = "SELECT FROM pg_tables WHERE schemaname = '\(schema)' AND tablename = 'archive'"
        guard try !connection.query(sql).isEmpty else { return 0 }
        return Int(try connection.query("SELECT version FROM \(schema).archive").first?.number(0) ?? 0)
    }

    private func upgrade(_ connection: PostgresConnection, _ id: String) throws {
        let schema: String = Self.schema
        // One process at a time. The number is "HFAR".
        try connection.script("SELECT pg_advisory_xact_lock(\(0x4846_4152))")
        let version: Int = try Self.version(connection)
        guard version < ArchiveSchema.upgrades.count else { return }
        let encoding: String = try connection.query("SHOW server_encoding").first?.text(0) ?? ""
        guard ["UTF8", "SQL_ASCII"].contains(encoding) else {
            let message: String = "the archive needs a database in UTF8, and this one is in \(encoding)"
            throw RunError.store(RedisError(.invalidConfiguration, .notSent, message))
        }
        // An administrator may have made the schema for a user who cannot.
        if try connection.query("SELECT FROM pg_namespace WHERE nspname = '\(schema)'").isEmpty {
            try connection.script("CREATE SCHEMA \(schema)")
        }
        try connection.script("SET LOCAL search_path = \(schema), pg_temp")
        for upgrade in ArchiveSchema.upgrades[version...] { try connection.script(upgrade) }
        if version == 0 {
            try connection.query(
                "INSERT INTO archive VALUES ($1, 0, $2, $3)", [.text(id), .text(installation), .text(store)])
        }
        try connection.script("UPDATE archive SET version = \(ArchiveSchema.upgrades.count) WHERE true")
    }

    private func use<Value: Sendable>(
        _ body: @escaping @Sendable (PostgresConnection) throws -> Value
    ) async throws(RunError) -> Value {
        // A test that skips time must not time a real server out.
        let clock: LiveRuntime = LiveRuntime()
        let outcome: Raced<Result<Value, any Error>> = await clock.race(until: clock.now.advanced(by: Self.timeout)) {
            do { return .success(try await pool.use(body)) } catch { return .failure(error) }
        }
        do { return try outcome.value.get() } catch { throw failure(error, isLate: outcome.isLate) }
    }

    /// The gateway tells its clients the message, so PostgreSQL's words stand beside the server.
    private func failure(_ error: any Error, isLate: Bool) -> RunError {
        guard let cause = error as? PostgresError else { return error as? RunError ?? .damaged("\(error)") }
        func failure(_ code: RedisError.Code, _ message: String, _ detail: String?) -> RunError {
            .store(RedisError(code, .notSent, message, server: "\(url)" + (detail.map { " (\($0))" } ?? "")))
        }
        if isLate { return failure(.timedOut, "the archive has not answered within \(Self.timeout)", nil) }
        switch cause.code {
        case .missingClient: return refusal("cannot use the archive: \(cause.message)")
        case .cancelled: return failure(.cancelled, "cancelled while the archive was used", nil)
        case .unreachable: return failure(.unreachable, "the archive does not answer", cause.message)
        case .missingTable, .failed:
            // The database may have been replaced.
            Self.opened.withLock { $0[url] = nil }
            return failure(.unreachable, "the archive has failed", cause.message)
        }
    }

    private func refusal(_ message: String) -> RunError {
        .store(RedisError(.invalidConfiguration, .notSent, message, server: url.description))
    }
}

extension PostgresArchive: RunArchive {
    init(of store: RunStore, recorded: String) async throws(RunError) {
        func refusal(_ message: String) -> RunError {
            .store(RedisError(.invalidConfiguration, .notSent, message, server: store.client.server))
        }
        guard let archive = try PostgresArchive(of: store.whole, prefix: store.keys.prefix) else {
            throw refusal("the store moves runs to an archive, and this process lacks its URL: set HOLDFAST_ARCHIVE")
        }
        let id: String = try await archive.settings(recorded: recorded).id
        if recorded.isEmpty, try await store.send(RedisCommand("HGET", store.archiveKey, "detached")).text == id {
            throw refusal(
                "the store was detached from this archive: unset HOLDFAST_ARCHIVE. To take it back, with the runs "
                    + "that were erased since, run 'holdfast agent archive --attach'")
        }
        self = archive
    }

    func restore(_ item: ArchivedItem?, _ question: ArchiveGate.Question, to store: RunStore) async throws(RunError) {
        let settings: Settings = try await settings(recorded: question.archiveID)
        var arguments: [RedisArgument] =
            [question.kind.rawValue, question.name, question.stamp, settings.id].map { RedisArgument($0) }
            + [settings.hasItems || item != nil ? 1 : 0]
        if let item {
            arguments += [
                RedisArgument(item.token), item.expires.map { RedisArgument($0) } ?? "", RedisArgument(item.packedHead),
            ]
            for chunk in item.chunks { arguments += [RedisArgument(chunk.part.rawValue), RedisArgument(chunk.data)] }
        }
        _ = try await store.callOnce(ArchiveScripts.restore, arguments)
    }

    func settle(_ tombstones: [IndexPlace], of kind: ArchiveKind, in store: RunStore) async throws(RunError) {
        try await discard(tombstones, of: kind, in: store.index)
        let pairs: [RedisArgument] = tombstones.flatMap { [RedisArgument($0.id), RedisArgument(-$0.score)] }
        _ = try await store.callOnce(ArchiveScripts.settle, [RedisArgument(kind.rawValue)] + pairs)
    }

    func runs(matching filter: RunFilter, in store: PartitionedRunStore) async throws(RunError) -> any ArchivedRuns {
        try await PostgresRuns(matching: filter, in: store, self)
    }
}
