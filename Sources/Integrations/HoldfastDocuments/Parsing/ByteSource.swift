import Glibc
import Synchronization

/// Bytes that come piece by piece, so that a large file is never in memory as a whole.
struct ByteSource: Sendable {
    static let pieceSize = 64 << 10

    /// The next piece; nil at the end.
    let next: @Sendable () async throws -> [UInt8]?

    static func bytes(_ bytes: [UInt8]) -> ByteSource {
        let rest = Mutex<[UInt8]?>(bytes)
        return ByteSource { rest.withLock { $0.take() } }
    }

    /// - Throws: ``DocumentError`` with `notFound`, `invalid` or `storage`.
    static func file(_ path: String) throws(DocumentError) -> ByteSource {
        let file = try OpenFile(path)
        return ByteSource { try file.read() }
    }

    /// The first bytes of a file.
    static func head(of path: String, count: Int = pieceSize) throws(DocumentError) -> [UInt8] {
        let file = try OpenFile(path)
        var head: [UInt8] = []
        while head.count < count, let piece = try file.read() { head += piece }
        return Array(head.prefix(count))
    }
}

/// A file that is open for reading.
private final class OpenFile: Sendable {
    private let path: String
    private let descriptor: Int32

    init(_ path: String) throws(DocumentError) {
        guard !path.utf8.contains(0) else { throw DocumentError(.invalid, "a path must not contain NUL") }
        self.path = path
        descriptor = open(path, O_RDONLY | O_CLOEXEC)
        if descriptor < 0 {
            let code = errno
            // One file of another user must not end the work on a whole folder.
            throw DocumentError(
                code == ENOENT ? .notFound : code == EACCES ? .invalid : .storage,
                "cannot open \(path): \(Self.text(code))")
        }
    }

    deinit { close(descriptor) }

    func read() throws(DocumentError) -> [UInt8]? {
        var code: Int32 = 0
        let piece = [UInt8](unsafeUninitializedCapacity: ByteSource.pieceSize) { buffer, count in
            var got = 0
            repeat { got = Glibc.read(descriptor, buffer.baseAddress, buffer.count) } while got < 0 && errno == EINTR
            if got < 0 { code = errno }
            count = max(0, got)
        }
        if code == EISDIR { throw DocumentError(.invalid, "\(path) is a directory, not a file") }
        if code != 0 { throw DocumentError(.storage, "cannot read \(path): \(Self.text(code))") }
        return piece.isEmpty ? nil : piece
    }

    private static func text(_ code: Int32) -> String { String(cString: strerror(code)) }
}
