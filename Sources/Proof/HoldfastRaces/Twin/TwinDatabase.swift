import Foundation
import HoldfastJSON
import HoldfastPostgres
import HoldfastProcess

/// Keeps a copy of a test's tables on the search's own PostgreSQL, and tells what a run has changed there.
struct TwinDatabase: Sendable {
    /// Sequences go on from 770,000,000, so that a new id can be recognised in any column.
    static let idPrefix: String = "7700"

    /// The error of a query has this word if it reads a table that was left out.
    static let tooLarge: String = "holdfast_too_large"

    private static let userSchemas: String = "nspname !~ '^pg_' AND nspname <> 'information_schema'"
    private static let clear: String = """
        SET LOCAL client_min_messages = error;
        DO $$ DECLARE name text; BEGIN
            FOR name IN SELECT nspname FROM pg_namespace WHERE \(userSchemas) LOOP
                EXECUTE format('DROP SCHEMA %I CASCADE', name);
            END LOOP;
        END $$;
        CREATE SCHEMA public;
        GRANT ALL ON SCHEMA public TO PUBLIC
        """
    /// Puts the functions that tell the time ahead by the seconds in a sequence. Its schema is never cleared.
    private static let clock: String = """
        DO $$ DECLARE name text; BEGIN
            IF to_regclass('information_schema.holdfast_delay') IS NOT NULL THEN RETURN; END IF;
            CREATE SEQUENCE information_schema.holdfast_delay MINVALUE 0;
            GRANT SELECT ON information_schema.holdfast_delay TO PUBLIC;
            FOREACH name IN ARRAY '{now,transaction_timestamp,statement_timestamp,clock_timestamp}'::text[] LOOP
                EXECUTE format('ALTER FUNCTION pg_catalog.%1$s() RENAME TO real_%1$s', name);
                EXECUTE format('CREATE FUNCTION pg_catalog.%1$s() RETURNS timestamptz LANGUAGE sql STABLE AS %2$L',
                    name, format('SELECT real_%s() + make_interval(secs => last_value) ', name)
                        || 'FROM information_schema.holdfast_delay');
            END LOOP;
        END $$
        """
    /// A table that was too large to copy gets a child that cannot be read, so that no query takes it for empty.
    private static let leaveOut: String = """
        CREATE FUNCTION holdfast_twin.leave_out(names jsonb) RETURNS void LANGUAGE plpgsql
            SET client_min_messages = error AS $$
        DECLARE name text;
        BEGIN
            DROP FOREIGN DATA WRAPPER IF EXISTS \(tooLarge) CASCADE;
            CREATE FOREIGN DATA WRAPPER \(tooLarge);
            CREATE SERVER \(tooLarge) FOREIGN DATA WRAPPER \(tooLarge);
            FOR name IN SELECT jsonb_array_elements_text(names) LOOP
                EXECUTE format('CREATE FOREIGN TABLE holdfast_twin.%I () INHERITS (%s) SERVER \(tooLarge)',
                    md5(name), name);
            END LOOP;
        END $$
        """
    /// Rows are kept as the texts of records, which PostgreSQL reads back without a loss. As a replica, a session
    /// fires no triggers and checks no foreign keys. A materialized view takes rows only while it passes for a table.
    private static let install: String = """
        CREATE SCHEMA holdfast_twin;
        UPDATE pg_class SET relispopulated = true WHERE relkind = 'm';
        CREATE TABLE holdfast_twin.tables AS
            SELECT format('%I.%I', nspname, relname) AS name, relname::text AS title, relkind = 'm' AS is_view,
                (SELECT string_agg(quote_ident(attname), ', ' ORDER BY attnum) FROM pg_attribute
                    WHERE attrelid = class.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = '') AS columns
            FROM pg_class class JOIN pg_namespace space ON space.oid = relnamespace
            WHERE relkind IN ('r', 'm') AND relnatts > 0 AND \(userSchemas) AND nspname <> 'holdfast_twin'
                AND NOT EXISTS (SELECT FROM pg_depend WHERE objid = class.oid AND deptype = 'e');
        CREATE TABLE holdfast_twin.saved (name text, place bigint, content text);
        DO $$ BEGIN EXECUTE 'CREATE VIEW holdfast_twin.present AS SELECT NULL::text AS name, NULL::text AS content '
            || 'WHERE false' || coalesce((SELECT string_agg(
                format(' UNION ALL SELECT %L, ROW(t.*)::text FROM ONLY %s t', name, name), '')
                FROM holdfast_twin.tables), '');
        END $$;
        CREATE VIEW holdfast_twin.changed AS
            SELECT name, content, sum(sign) AS count
            FROM (SELECT name, content, 1 AS sign FROM holdfast_twin.present
                UNION ALL SELECT name, content, -1 FROM holdfast_twin.saved) AS signed
            GROUP BY name, content HAVING sum(sign) <> 0;
        CREATE FUNCTION holdfast_twin.restore() RETURNS void LANGUAGE plpgsql
            SET session_replication_role = replica SET jit = off AS $$
        DECLARE one record;
        BEGIN
            FOR one IN SELECT name, columns, is_view FROM holdfast_twin.tables
                WHERE name = ANY (ARRAY(SELECT name FROM holdfast_twin.changed))
            LOOP
                UPDATE pg_class SET relkind = 'r', relhasrules = false WHERE oid = one.name::regclass AND one.is_view;
                EXECUTE format('DELETE FROM ONLY %s', one.name);
                EXECUTE format('INSERT INTO %1$s (%2$s) OVERRIDING SYSTEM VALUE SELECT %2$s FROM unnest(ARRAY('
                    || 'SELECT content::%1$s FROM holdfast_twin.saved WHERE name = $1 ORDER BY place))',
                    one.name, one.columns) USING one.name;
                UPDATE pg_class SET relkind = 'm', relhasrules = true WHERE oid = one.name::regclass AND one.is_view;
            END LOOP;
            PERFORM setval(seqrelid, greatest(seqmin, least(\(idPrefix)00000, seqmax - 1000)))
                FROM pg_sequence WHERE seqincrement > 0;
            PERFORM setval('information_schema.holdfast_delay', 0);
        END $$;
        CREATE FUNCTION holdfast_twin.changes(OUT title text, OUT fields text, OUT count bigint) RETURNS SETOF record
            LANGUAGE plpgsql SET jit = off AS $$
        DECLARE one record;
        BEGIN
            FOR one IN SELECT name, known.title, content, changed.count
                FROM holdfast_twin.changed changed JOIN holdfast_twin.tables known USING (name)
            LOOP
                EXECUTE format('SELECT jsonb_object_agg(key, value) FROM jsonb_each_text(to_jsonb($1::%s))', one.name)
                    INTO fields USING one.content;
                title := one.title;
                count := one.count;
                RETURN NEXT;
            END LOOP;
        END $$
        """
    private static let save: String = """
        INSERT INTO holdfast_twin.saved (name, place, content)
        SELECT name, place, content FROM jsonb_each($1::jsonb) AS tables (name, contents),
            jsonb_array_elements_text(contents) WITH ORDINALITY AS saved (content, place)
        """
    /// The test's session may write times in another zone, so the rows are saved once more as this one writes them.
    private static let fill: String = """
        SELECT holdfast_twin.restore();
        TRUNCATE holdfast_twin.saved;
        INSERT INTO holdfast_twin.saved SELECT name, row_number() OVER (), content FROM holdfast_twin.present
        """

    private let url: String
    private let pool: PostgresPool

    init?(url: String) {
        guard let address = PostgresURL(url) else { return nil }
        self.url = url
        pool = PostgresPool.shared(for: address)
    }

    /// Writes the schema of a test's database to a file. It only reads there.
    /// - Parameter variables: The variables of libpq that lead to that database, such as `PGHOST`.
    static func dumpSchema(at variables: [String: String], to file: String) async throws {
        var command = Command(
            "pg_dump",
            [
                "--schema-only", "--no-tablespaces", "--no-publications",
                "--no-subscriptions", "--no-comments", "--no-password", "--lock-wait-timeout=5s", "--file", file,
            ])
        command.environment = .inheritAnd(variables.merging(["PGCONNECT_TIMEOUT": "10"]) { given, _ in given })
        try await run(command, log: file + ".log", advice: "It must be at least as new as the tests' server")
    }

    /// Replaces all tables by those of a file from ``dumpSchema(at:to:)``.
    /// - Parameter roles: The statements that make the roles which the file names.
    func loadSchema(from file: String, roles: String) async throws {
        for statements in [Self.clear, Self.clock, roles] { try await script(statements) }
        let command = Command("psql", ["--no-psqlrc", "--quiet", "--set=ON_ERROR_STOP=1", "--file", file, url])
        try await Self.run(command, log: file + ".log", advice: "Install the tests' version and extensions here")
        try await script(Self.install)
        try await script(Self.leaveOut)
    }

    /// - Parameter rows: A JSON object with the texts of the records of each table.
    /// - Parameter leftOut: The tables that were too large.
    func loadRows(_ rows: String, leftOut: [String]) async throws {
        let names = JSONValue.array(leftOut.map(JSONValue.string)).text
        _ = try await pool.use { connection in
            try connection.script("TRUNCATE holdfast_twin.saved")
            try connection.query("SELECT holdfast_twin.leave_out($1::jsonb)", [.text(names)])
            try connection.query(Self.save, [.text(rows)])
            return try connection.script(Self.fill)
        }
    }

    func restore() async throws { try await script("SELECT holdfast_twin.restore()") }

    func setClock(ahead seconds: Double) async throws {
        try await script("SELECT setval('information_schema.holdfast_delay', \(Int(seconds)))")
    }

    func changes() async throws -> [Outcome.Row] {
        try await script("SELECT title, fields, count FROM holdfast_twin.changes()").map { row in
            let fields = try JSONDecoder().decode([String: String?].self, from: row.columns[1] ?? Data())
            return Outcome.Row(table: row.text(0) ?? "", fields: fields, count: Int(row.number(2) ?? 0))
        }
    }

    @discardableResult
    private func script(_ sql: String) async throws -> [PostgresConnection.Row] {
        try await pool.use { try $0.script(sql) }
    }

    private static func run(_ command: Command, log: String, advice: String) async throws {
        var command = command
        command.output = .null
        command.error = .file(log)
        guard (try? Executable.find(command.executable)) != nil else {
            throw RaceError("\(command.executable) is not in PATH. Install PostgreSQL's client programs")
        }
        guard await !(try ChildProcess.start(command)).wait().isSuccess else { return }
        let output = String(decoding: FileManager.default.contents(atPath: log) ?? Data(), as: UTF8.self)
        throw RaceError("\(command.executable) could not copy the schema: \(output.beginning(300)). \(advice)")
    }
}
