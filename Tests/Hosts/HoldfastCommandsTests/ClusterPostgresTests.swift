import Foundation
import HoldfastProcess
import Testing

@Suite("A throw-away PostgreSQL", .timeLimit(.minutes(2))) struct ClusterPostgresTests {
    private static let words = ["cluster", "postgres", "--"]
    private static let showFolder = #"psql "$DATABASE_URL" -Atc 'SHOW data_directory'"#

    @Test func servesTheCommandAndEndsWithItsStatus() async throws {
        let run = try await Invocation.run(Self.words + ["sh", "-c", "\(Self.showFolder); exit 7"])
        #expect(run.status == .exited(7) && run.output.hasSuffix("/data\n"), "\(run)")
        #expect(!FileManager.default.fileExists(atPath: String(run.output.dropLast())))
    }

    @Test func aSignalEndsTheCommandAndRemovesTheData() async throws {
        let run = try await Invocation.run(Self.words + ["sh", "-c", "\(Self.showFolder); kill $PPID; exec sleep 600"])
        #expect(run.status == .exited(130) && run.output.hasSuffix("/data\n"), "\(run)")
        #expect(!FileManager.default.fileExists(atPath: String(run.output.dropLast())))
    }

    @Test func aWrongCommandIsNamed() async throws {
        let run = try await Invocation.run(Self.words + ["no-such-program"])
        #expect(run.status == .exited(127) && run.error.contains("no-such-program"), "\(run)")
        #expect(try await Invocation.run(Self.words).status == .exited(2))
    }
}
