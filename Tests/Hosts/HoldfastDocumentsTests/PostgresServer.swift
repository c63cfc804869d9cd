import Checkout
import Foundation
import HoldfastPostgres
import HoldfastProcess
import RedisFixture
import TestWorld
import Testing

@testable import HoldfastDocuments

/// A PostgreSQL server of a test's own, with one empty database.
struct PostgresServer {
    let url: String

    /// PostgreSQL refuses to run as root, and root may change any file.
    static let asOrdinaryUser =
        getuid() == 0
        ? ["setpriv", "--reuid", "65534", "--regid", "65534", "--clear-groups", "--pdeathsig", "keep"] : []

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
        return try await output(asOrdinaryUser + [programs + "/initdb", "--version"]).map { _ in programs }
    }

    /// - Parameter programs: Their directory. Nil for those of the machine.
    static func with(programs: String? = nil, _ body: (PostgresServer) async throws -> Void) async throws {
        let installed = (try? FileManager.default.contentsOfDirectory(atPath: "/usr/lib/postgresql"))?.max()
        let prefix = (programs ?? installed.map { "/usr/lib/postgresql/\($0)/bin" }).map { $0 + "/" } ?? ""
        try await withTemporaryDirectory { directory in
            if getuid() == 0 { chown(directory, 65534, 65534) }
            let data = ["-D", directory + "/data"]
            let initdb = [prefix + "initdb", "-U", "app", "-A", "trust", "-E", "UTF8", "--no-locale", "--no-sync"]
            try #require(
                try await output(asOrdinaryUser + initdb + data) != nil, "scripts/setup.sh installs PostgreSQL")
            let port = try freePort()
            let words =
                asOrdinaryUser + [prefix + "postgres", "-F", "-h", "127.0.0.1", "-p", "\(port)", "-k", directory] + data
            var command = Command(words[0], Array(words.dropFirst()))
            (command.error, command.directory) = (.null, "/")
            let child = try await ChildProcess.start(command)
            let server = PostgresServer(url: "postgresql://app:hunter2@127.0.0.1:\(port)/postgres")
            let result: Result<Void, any Error>
            do {
                try await eventually { (try? server.sql("SELECT 1")) != nil }
                result = .success(try await body(server))
            } catch { result = .failure(error) }
            child.signal(.interrupt)
            _ = await child.wait()
            try result.get()
        }
    }

    /// The first row of the last statement.
    @discardableResult
    func sql(_ script: String) throws -> [Int64?] {
        let row = try PostgresConnection(try #require(PostgresURL(url))).script(script).first
        return row.map { row in row.columns.indices.map(row.number) } ?? []
    }
}
