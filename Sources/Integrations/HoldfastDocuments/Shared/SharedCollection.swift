import HoldfastAgents
import HoldfastPostgres
import HoldfastRuntime

/// A collection in PostgreSQL, with its uploads. ``SharedSchema`` has its tables and functions.
struct SharedCollection: CollectionStorage {
    typealias Row = PostgresConnection.Row

    let schema: String
    let database: LibraryDatabase
    let runtime: any Runtime

    private static let columns: String = "name, title, problem, remark, parts, bytes, uploaded, indexed = upload"

    func id() -> String { schema }

    func documents() async throws(DocumentError) -> [DocumentInfo] {
        try await query("SELECT \(Self.columns) FROM \(schema).document ORDER BY name").map(Self.info)
    }

    func document(_ name: String) async throws(DocumentError) -> DocumentInfo? {
        try await query("SELECT \(Self.columns) FROM \(schema).document WHERE key = \(schema).key($1)", .text(name))
            .first.map(Self.info)
    }

    func document(upload: Int64) async throws(DocumentError) -> DocumentInfo? {
        try await query("SELECT \(Self.columns) FROM \(schema).document WHERE upload = $1", .number(upload))
            .first.map(Self.info)
    }

    func remove(_ name: String) async throws(DocumentError) -> Bool {
        try await query("SELECT \(schema).remove($1)", .text(name)).first?.text(0) == "t"
    }

    func write(
        _ parts: [Splitter.Part], _ vectors: [[Float]], to draft: EditionDraft, finishing summary: EditionSummary?
    ) async throws(DocumentError) -> DocumentInfo? {
        let rows: [JSONValue] = try parts.map { part throws(DocumentError) in try Self.json(part, of: draft.document) }
        let written: Row? = try await query(
            "SELECT * FROM \(schema).write($1, $2, $3)", .number(draft.upload), .number(draft.edition),
            .text(JSONValue.array(rows).text)
        ).first
        guard let written else { throw .superseded(draft.upload) }
        draft.edition = written.number(0)
        if let model = draft.model, !vectors.isEmpty { try await add(vectors, of: model, toParts: written.text(1)) }
        guard let summary else { return nil }
        let published: Row? = try await query(
            "SELECT \(Self.columns) FROM \(schema).publish($1, $2, $3, $4, $5)", .number(draft.upload),
            .number(draft.edition), .text(summary.title), .text(summary.remark), .number(summary.parts)
        ).first
        guard let published else { throw .superseded(draft.upload) }
        return Self.info(published)
    }

    func abandon(_ edition: Int64?, of upload: Int64, problem: String?) async throws(DocumentError) {
        _ = try await query("SELECT \(schema).abandon($1, $2, $3)", .number(upload), .number(edition), .text(problem))
    }

    func parts(matching question: String, count: Int, in document: String?) async throws(DocumentError) -> [Int64] {
        let phrases: [[String]] = try Stemmer.phrases(of: question)
        guard !phrases.isEmpty else { return [] }
        let queries: [String] = phrases.map { $0.map(Self.quoted).joined(separator: " <-> ") }
        let asked: [JSONValue] = zip(phrases, queries).flatMap { stems, query in
            stems.map { ["stem": .string($0), "phrase": stems.count > 1 ? .string(query) : .null] }
        }
        return try await query(
            "SELECT * FROM \(schema).search($1, $2, $3, $4, $5)", .text(JSONValue.array(asked).text),
            .text(queries.joined(separator: " & ")), .text(queries.joined(separator: " | ")), .text(document),
            .number(count)
        ).compactMap { $0.number(0) }
    }

    func passages(_ parts: [(id: Int64, score: Double)]) async throws(DocumentError) -> [Passage] {
        guard !parts.isEmpty else { return [] }
        let rows: [Row] = try await query(
            """
            SELECT place, name, title, heading, page, line, text
            FROM unnest($1::bigint[]) WITH ORDINALITY wanted (id, place), LATERAL
            (SELECT * FROM \(schema).part JOIN \(schema).document USING (edition) WHERE id = wanted.id LIMIT 1) found
            ORDER BY place
            """, .text("{\(parts.map { String($0.id) }.joined(separator: ","))}"))
        return rows.map { row in
            Passage(
                document: row.text(1) ?? "", title: row.text(2), heading: row.text(3) ?? "",
                page: row.number(4).map { Int($0) }, line: row.number(5).map { Int($0) }, text: row.text(6) ?? "",
                score: parts[Int(row.number(0) ?? 1) - 1].score)
        }
    }

    func query(_ sql: String, _ parameters: PostgresConnection.Parameter...) async throws(DocumentError) -> [Row] {
        try await database.use { try $0.query(sql, parameters) }
    }

    private static func info(_ row: Row) -> DocumentInfo {
        DocumentInfo(
            name: row.text(0) ?? "", title: row.text(1),
            state: row.text(2) != nil ? .failed : row.text(7) == "t" ? .indexed : .waiting, problem: row.text(2),
            remark: row.text(3), parts: Int(row.number(4) ?? 0), bytes: row.number(5) ?? 0,
            uploaded: WallTime(microseconds: row.number(6) ?? 0))
    }

    private static func json(_ part: Splitter.Part, of document: String) throws(DocumentError) -> JSONValue {
        let heading: [String] = try Stemmer.stems(of: SearchText.heading(part.heading, in: document))
        let text: [String] = try Stemmer.stems(of: part.text)
        var (words, position): (String, Int) = ("", 0)
        // A heading counts twice. The gaps keep a phrase from reaching from one into the next.
        for stems in [heading, heading, text] {
            for stem in stems {
                position += 1
                words += quoted(stem) + ":" + String(position) + " "
            }
            position += 1
        }
        // PostgreSQL's texts cannot have a NUL.
        func stored(_ text: String) -> JSONValue {
            .string(text.utf8.contains(0) ? text.replacing("\0", with: " ") : text)
        }
        return [
            "heading": stored(part.heading), "text": stored(part.text),
            "page": part.page.map { .integer(Int64($0)) } ?? .null,
            "line": part.line.map { .integer(Int64($0)) } ?? .null,
            "words": .string(words), "length": .integer(Int64(heading.count + text.count)),
        ]
    }

    /// A stem has only letters and digits, so nothing in it needs an escape.
    private static func quoted(_ stem: String) -> String { "'" + stem + "'" }
}
