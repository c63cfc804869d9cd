import Checkout
import Foundation
import HoldfastCluster
import HoldfastPostgres
import HoldfastProcess
import Testing

@testable import HoldfastDocuments

/// A PostgreSQL server of a test's own, with one empty database.
struct PostgresServer {
    let url: String

    private static func output(_ words: [String]) async throws -> String? {
        var command = Command(words[0], Array(words.dropFirst()))
        (command.output, command.directory) = (.pipe, "/")
        let child = try await ChildProcess.start(command)
        let text = String(decoding: try await child.output?.readAll() ?? [], as: UTF8.self)
        return await child.wait().isSuccess ? text.trimmingCharacters(in: .newlines) : nil
    }

    /// The programs of a server with pgvector, if this machine can install and run them.
    static func programsWithVectors() async throws -> String? {
        let script = Checkout.root.appending(path: "scripts/pgvector.sh").path
        guard let programs = try await output([script]) else { return nil }
        let version = TemporaryPostgres.asOrdinaryUser + [programs + "/initdb", "--version"]
        return try await output(version).map { _ in programs }
    }

    /// - Parameter programs: Their directory. Nil for those of the machine.
    static func with(programs: String? = nil, _ body: (PostgresServer) async throws -> Void) async throws {
        try await TemporaryPostgres.with(programs: programs) { try await body(PostgresServer(url: $0)) }
    }

    /// The first row of the last statement.
    @discardableResult
    func sql(_ script: String) throws -> [Int64?] {
        let row = try PostgresConnection(try #require(PostgresURL(url))).script(script).first
        return row.map { row in row.columns.indices.map(row.number) } ?? []
    }
}
