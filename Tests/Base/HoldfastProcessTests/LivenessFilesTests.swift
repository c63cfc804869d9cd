import Foundation
import HoldfastProcess
import HoldfastRuntime
import Testing

@Suite(.timeLimit(.minutes(1))) final class LivenessFilesTests {
    private let parent = FileManager.default.temporaryDirectory.appending(path: LiveRuntime().randomHex(bytes: 8)).path
    private let files: LivenessFiles
    private let lock: LivenessLock

    init() throws {
        try FileManager.default.createDirectory(atPath: parent, withIntermediateDirectories: true)
        files = LivenessFiles(in: parent)
        lock = try #require(files.hold("one", for: "ann"))
    }

    deinit {
        lock.release()
        try? FileManager.default.removeItem(atPath: parent)
    }

    @Test func aHeldLockAndAMissingFileProveNothing() {
        #expect(files.abandoned().isEmpty)
        unlink(lock.path)
        #expect(files.abandoned().isEmpty)
    }

    /// Nobody holds a copy, as in the snapshot of a container.
    @Test func aCopyIsAnotherLock() throws {
        try replaceByCopy()
        #expect(Array(files.abandoned().values) == ["ann"])
        #expect(files.abandoned()[lock.identity] == nil)
    }

    @Test func aFolderThatOthersCanWriteIsNotUsed() throws {
        try replaceByCopy()
        chmod((lock.path as NSString).deletingLastPathComponent, 0o777)
        #expect(files.abandoned().isEmpty)
        #expect(files.hold("two", for: "bob") == nil)
    }

    private func replaceByCopy() throws {
        try FileManager.default.copyItem(atPath: lock.path, toPath: "\(parent)/copy")
        try #require(rename("\(parent)/copy", lock.path) == 0)
    }
}
