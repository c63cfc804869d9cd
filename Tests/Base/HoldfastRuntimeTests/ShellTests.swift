import Foundation
import HoldfastRuntime
import Testing

@Suite(.timeLimit(.minutes(1))) struct ShellTests {
    @Test func itGivesTheOutputAndTheStatus() throws {
        let (output, status) = try Linux.Shell("cat; echo a >/dev/stdout; echo b >&2; exit 3").finish(reading: 10)
        #expect(output == Array("a\n".utf8) && status == 3)
        #expect(try Linux.Shell("yes").finish(reading: 10).status == nil)
    }

    /// The socket also ends in this way when the parent dies.
    @Test func aKillReachesWhatTheCommandHasStarted() throws {
        let path = FileManager.default.temporaryDirectory.appending(path: LiveRuntime().randomHex(bytes: 8)).path
        try #require(mkfifo(path, 0o600) == 0)
        defer { unlink(path) }
        let shell = try Linux.Shell("sleep 3600 >\(path) & sleep 3600")
        // The pipe opens when the background process does that, and ends when it dies.
        let pipe = try #require(FileHandle(forReadingAtPath: path))
        shell.kill()
        #expect(throws: Linux.Failure.self) { try shell.finish(reading: 10) }
        #expect(try pipe.readToEnd() == nil)
    }
}
