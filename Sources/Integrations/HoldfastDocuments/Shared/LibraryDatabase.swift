import HoldfastPostgres

/// The database of a shared library. Its failures become those of documents.
struct LibraryDatabase: Sendable {
    private let pool: PostgresPool

    init(_ url: PostgresURL) { pool = .shared(for: url) }

    var url: PostgresURL { pool.url }

    func use<Value: Sendable>(
        _ body: @escaping @Sendable (PostgresConnection) throws -> Value
    ) async throws(DocumentError) -> Value {
        do { return try await pool.use(body) } catch { throw failure(error) }
    }

    func useBlocking<Value>(_ body: (PostgresConnection) throws -> Value) throws(DocumentError) -> Value {
        do { return try pool.useBlocking(body) } catch { throw failure(error) }
    }

    private func failure(_ error: any Error) -> DocumentError {
        guard let cause = error as? PostgresError else {
            return error as? DocumentError ?? DocumentError(.storage, "\(error)")
        }
        return switch cause.code {
        case .missingClient: DocumentError(.missingProgram, "cannot open the library \(url): \(cause.message)")
        case .unreachable, .full: DocumentError(.storage, "cannot connect to the library \(url): \(cause.message)")
        case .missingTable: DocumentError(.notFound, "the collection was removed from \(url): \(cause.message)")
        case .failed: DocumentError(.storage, "the library \(url) failed: \(cause.message)")
        case .cancelled: DocumentError(.cancelled, "cancelled while the library \(url) was used")
        }
    }
}
