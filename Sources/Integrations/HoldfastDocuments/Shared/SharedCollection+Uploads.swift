import Foundation
import HoldfastPostgres
import HoldfastRuntime

/// An upload waits in the database, so that a worker on any machine can index it.
extension SharedCollection {
    private static let chunkSize: Int = 1 << 20

    func scratchDirectory() -> String { FileManager.default.temporaryDirectory.path }

    func keep(_ file: ArrivedFile) async throws(DocumentError) -> DocumentUpload {
        let content: [PostgresConnection.Parameter] = [
            .text(file.document), .bytes(file.digest), .text(DocumentParser.absence),
        ]
        let row: Row? = try await database.use { [schema] connection in
            // Content that is indexed already need not be sent. The program that it lacked may be installed by now.
            let same: [Row] = try connection.query(
                """
                SELECT upload, true FROM \(schema).document WHERE key = \(schema).key($1) AND digest = $2
                AND indexed = upload AND strpos(coalesce(remark, ''), $3) = 0
                """, content)
            if let row = same.first { return row }
            return try connection.transaction {
                let number: Int64? = try connection.query("SELECT nextval('\(schema).number')").first?.number(0)
                try Self.send(file.path, as: number, to: schema, connection)
                return try connection.query(
                    "SELECT * FROM \(schema).keep($1, $2, $3, $4, $5, $6)",
                    content + [.number(number), .number(file.size), .number(file.time.microseconds)]
                ).first
            }
        }
        guard let number = row?.number(0) else {
            throw DocumentError(.storage, "\(database.url) has not kept the upload")
        }
        return DocumentUpload(number: number, document: file.document, isIndexed: row?.text(1) == "t")
    }

    /// The last chunk is shorter than the others, and may be empty. So a reader knows that it has all.
    private static func send(
        _ path: String, as upload: Int64?, to schema: String, _ connection: PostgresConnection
    ) throws {
        guard let file = FileHandle(forReadingAtPath: path) else {
            throw DocumentError(.storage, "cannot read \(path)")
        }
        defer { try? file.close() }
        for position in 0... {
            let chunk: Data
            do { chunk = try file.read(upToCount: chunkSize) ?? Data() } catch {
                throw DocumentError(.storage, "cannot read \(path): \(error)")
            }
            try connection.query(
                "INSERT INTO \(schema).chunk VALUES ($1, $2, $3)", [.number(upload), .number(position), .bytes(chunk)])
            if chunk.count < chunkSize { return }
        }
    }

    func withFile<Value>(of upload: Int64, _ body: (String) async throws -> Value) async throws -> Value {
        let path: String = "\(scratchDirectory())/upload-\(runtime.randomHex(bytes: 12))"
        defer { try? FileManager.default.removeItem(atPath: path) }
        try await database.use { [schema] connection in
            guard FileManager.default.createFile(atPath: path, contents: nil, attributes: [.posixPermissions: 0o600]),
                let file = FileHandle(forWritingAtPath: path)
            else { throw DocumentError(.storage, "cannot make the file \(path): set TMPDIR to a directory of yours") }
            defer { try? file.close() }
            for position in 0... {
                let rows: [Row] = try connection.query(
                    "SELECT bytes FROM \(schema).chunk WHERE upload = $1 AND position = $2",
                    [.number(upload), .number(position)], isBinary: true)
                guard let chunk = rows.first?.columns[0] else {
                    throw DocumentError(.notFound, "the upload \(upload) is gone")
                }
                try file.write(contentsOf: chunk)
                if chunk.count < Self.chunkSize { return }
            }
        }
        return try await body(path)
    }
}
