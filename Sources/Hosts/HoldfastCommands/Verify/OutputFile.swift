import Foundation
import HoldfastProcess

/// A file that a command writes after long work.
enum OutputFile {
    /// Fails before the work if its results could not be kept. It changes no file.
    static func check(_ paths: [String]) throws(CommandFailure) {
        var seen: Set<String> = []
        for path in paths {
            if path.isEmpty { throw CommandFailure("the name of an output file is empty", code: .usage) }
            if !path.hasPrefix("/dev/"), !seen.insert(URL(filePath: path).standardizedFileURL.path).inserted {
                throw CommandFailure("two outputs would go to \(path): give each its own file", code: .usage)
            }
            if let reason = obstacle(to: path) { throw CommandFailure("cannot write \(path): \(reason)", code: .usage) }
        }
    }

    static func write(_ text: String, to path: String) throws {
        // Opening it again would empty a log that the stream is redirected to.
        if let stream = [Output.standard, .error].first(where: { isSame(path, as: $0) }) {
            return try stream.write(text)
        }
        do { try Data(text.utf8).write(to: URL(filePath: path)) } catch {
            throw CommandFailure("cannot write \(path): \(error.systemReason)")
        }
    }

    private static func isSame(_ path: String, as stream: Output) -> Bool {
        var (named, open): (stat, stat) = (stat(), stat())
        return stat(path, &named) == 0 && fstat(stream.descriptor, &open) == 0
            && (named.st_dev, named.st_ino) == (open.st_dev, open.st_ino)
    }

    private static func obstacle(to path: String) -> String? {
        if path.hasSuffix("/") || access(path + "/", F_OK) == 0 { return "it is a directory" }
        if access(path, W_OK) == 0 { return nil }
        if errno != ENOENT { return String(cString: strerror(errno)) }
        let folder = URL(filePath: path).deletingLastPathComponent().path
        if access(folder, W_OK) == 0 { return nil }
        return errno == ENOENT ? "there is no directory \(folder)" : String(cString: strerror(errno))
    }
}
