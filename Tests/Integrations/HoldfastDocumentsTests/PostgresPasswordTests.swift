import Foundation
import HoldfastPostgres
import TestWorld
import Testing

@Suite(.timeLimit(.minutes(2))) struct PostgresPasswordTests {
    @Test func eachNewConnectionReadsThePasswordFile() async throws {
        let directory = try TemporaryDirectory()
        defer { directory.remove() }
        try await PostgresServer.with { server in
            let file = directory.path + "/pgpass"
            let place = try #require(server.url.split(separator: "@").last)
            let url = try #require(PostgresURL("postgresql://app@\(place)?passfile=\(file)"))
            try server.sql("CREATE USER app")
            for password in ["first", "second"] {
                try server.sql("ALTER USER app PASSWORD '\(password)'")
                let refusal = #expect(throws: PostgresError.self) { _ = try PostgresConnection(url) }
                #expect(refusal?.message.contains("password") == true)
                try "*:*:*:app:\(password)\n".write(toFile: file, atomically: true, encoding: .utf8)
                try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: file)
                #expect(try PostgresConnection(url).script("SELECT current_user").first?.text(0) == "app")
            }
        }
    }
}
