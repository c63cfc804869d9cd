import Foundation
import GRDB

/// Reads files that the user may not change.
///
/// SQLite reads such a file only while its write-ahead log exists, and the last writer removes that. A file without a
/// log is complete, so it is read as immutable. Its owner may begin to write at any time, so each read has a connection
/// of its own, and is repeated if the file has changed meanwhile.
extension IndexFile {
    private static let mostReads: Int = 10

    /// Whether the file exists, and this process may not change it or cannot make its log.
    static func isReadOnly(_ path: String) -> Bool {
        let directory: String = URL(filePath: path).deletingLastPathComponent().path
        return access(path, F_OK) == 0 && (access(path, W_OK) != 0 || access(directory, W_OK) != 0)
    }

    static func readOnce<Value: Sendable>(
        _ path: String, _ body: @escaping @Sendable (Database) throws -> Value
    ) async throws -> Value {
        var configuration: Configuration = Configuration()
        (configuration.readonly, configuration.busyMode) = (true, .timeout(60))
        for _ in 1...mostReads {
            let (before, hasLog): ([Int], Bool) = (stamp(of: path), access(path + "-wal", F_OK) == 0)
            let name: String = hasLog ? path : URL(filePath: path).absoluteString + "?immutable=1"
            let result: Result<Value, any Error>
            do {
                result = .success(try await DatabaseQueue(path: name, configuration: configuration).read(body))
            } catch { result = .failure(error) }
            if hasLog {
                // The last writer may have removed the log before it was opened.
                if case .failure = result, access(path + "-wal", F_OK) != 0 { continue }
            } else if stamp(of: path) != before {
                continue
            }
            return try result.get()
        }
        throw DocumentError(.storage, "\(path) changed each time it was read: try again")
    }

    /// Changes with each write to the file.
    private static func stamp(of path: String) -> [Int] {
        var status: stat = stat()
        guard stat(path, &status) == 0 else { return [] }
        return [Int(truncatingIfNeeded: status.st_ino), status.st_size, status.st_mtim.tv_sec, status.st_mtim.tv_nsec]
    }
}
