import HoldfastPostgres
import HoldfastRuntime

/// A library in a PostgreSQL database. The table `holdfast_library.collection` lists the collections, and each has a
/// schema of its own; see ``SharedSchema``.
struct SharedLibrary: Sendable {
    let database: LibraryDatabase
    let runtime: any Runtime

    /// Lets one process at a time make or remove tables. The number is "HFDO".
    static let lock: String = "SELECT pg_advisory_xact_lock(\(CollectionSchema.applicationID))"

    private static let catalogue: String = """
        CREATE SCHEMA IF NOT EXISTS holdfast_library;
        CREATE TABLE IF NOT EXISTS holdfast_library.collection (
            name text COLLATE "C" PRIMARY KEY,
            id text NOT NULL,
            version integer NOT NULL,
            embeddings text
        )
        """

    @Sendable static func names(_ connection: PostgresConnection) throws -> [String] {
        try list("SELECT name FROM holdfast_library.collection ORDER BY name", [], connection).compactMap { $0.text(0) }
    }

    /// Makes the collection if it is missing, unless `mustExist`. Opening one needs no right to write.
    /// - Parameter settings: New settings of its embedding model.
    func open(
        _ name: String, mustExist: Bool, settings: String?
    ) async throws(DocumentError) -> (storage: any CollectionStorage, settings: String?)? {
        let newID: String = runtime.randomHex(bytes: 8)
        let row: PostgresConnection.Row? = try await database.use { connection in
            let select: String = "SELECT id, version, embeddings FROM holdfast_library.collection WHERE name = $1"
            let known: PostgresConnection.Row? = try Self.list(select, [.text(name)], connection).first
            if known == nil ? mustExist : settings == nil { return known }
            return try connection.transaction {
                try connection.script(known == nil ? "\(Self.lock); \(Self.catalogue)" : Self.lock)
                if settings != nil { try Self.installVectors(connection) }
                let row: PostgresConnection.Row? = try connection.query(
                    """
                    INSERT INTO holdfast_library.collection VALUES ($1, $2, $3, $4) ON CONFLICT (name)
                    DO UPDATE SET embeddings = coalesce($4, collection.embeddings) RETURNING id, version, embeddings
                    """, [.text(name), .text(newID), .number(SharedSchema.version), .text(settings)]
                ).first
                if row?.text(0) == newID { try connection.script(SharedSchema.creation(of: try Self.schema(row))) }
                return row
            }
        }
        guard let row else { return nil }
        guard row.number(1) == SharedSchema.version else {
            throw DocumentError(
                .invalid, "the collection \(name) was made by a later version of Holdfast: use that one")
        }
        return (SharedCollection(schema: try Self.schema(row), database: database, runtime: runtime), row.text(2))
    }

    /// - Returns: whether the collection was there.
    func remove(_ name: String) throws(DocumentError) -> Bool {
        try database.useBlocking { connection in
            guard try Self.names(connection).contains(name) else { return false }
            return try connection.transaction {
                try connection.script(Self.lock)
                let sql: String = "DELETE FROM holdfast_library.collection WHERE name = $1 RETURNING id"
                guard let row = try connection.query(sql, [.text(name)]).first else { return false }
                try connection.script("DROP SCHEMA IF EXISTS \(try Self.schema(row)) CASCADE")
                return true
            }
        }
    }

    /// Reads the catalogue, which does not exist before the first collection.
    private static func list(
        _ sql: String, _ parameters: [PostgresConnection.Parameter], _ connection: PostgresConnection
    ) throws -> [PostgresConnection.Row] {
        do { return try connection.query(sql, parameters) } catch {
            guard error.code == .missingTable else { throw error }
            return []
        }
    }

    private static func installVectors(_ connection: PostgresConnection) throws(DocumentError) {
        do { try connection.script("CREATE EXTENSION IF NOT EXISTS vector") } catch {
            throw DocumentError(
                .missingProgram,
                "a search by meaning needs pgvector: install it on the server, and let an administrator run "
                    + "'CREATE EXTENSION vector' in this database (\(error.message))")
        }
    }

    /// The name stands in statements, so it may have only digits beside its beginning.
    private static func schema(_ row: PostgresConnection.Row?) throws(DocumentError) -> String {
        guard let id = row?.text(0), id.wholeMatch(of: /[0-9a-f]{16}/) != nil else {
            throw DocumentError(.storage, "the table holdfast_library.collection is damaged")
        }
        return "holdfast_\(id)"
    }
}
