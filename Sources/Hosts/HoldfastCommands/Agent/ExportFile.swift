import Foundation

/// A file to which exported runs are appended, one a line. Only its owner can read a new one.
final class ExportFile {
    private let path: String
    private let file: FileHandle

    init(_ path: String) throws(CommandFailure) {
        let descriptor: Int32 = open(path, O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw Self.failure(path, String(cString: strerror(errno))) }
        self.path = path
        file = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
        // An interrupted export may have left half a line, which must not spoil the next one.
        var last: UInt8 = 0
        if pread(descriptor, &last, 1, lseek(descriptor, 0, SEEK_END) - 1) == 1, last != UInt8(ascii: "\n") {
            try append("")
        }
        // The name of a new file is kept in its directory.
        let directory: Int32 = open(URL(filePath: path).deletingLastPathComponent().path, O_RDONLY | O_CLOEXEC)
        guard directory >= 0 else { return }
        fsync(directory)
        close(directory)
    }

    func append(_ line: String) throws(CommandFailure) {
        do { try file.write(contentsOf: Data((line + "\n").utf8)) } catch { throw Self.failure(path, "\(error)") }
    }

    /// Returns when all lines are on the disk.
    func sync() throws(CommandFailure) {
        guard fsync(file.fileDescriptor) == 0 else { throw Self.failure(path, String(cString: strerror(errno))) }
    }

    private static func failure(_ path: String, _ reason: String) -> CommandFailure {
        CommandFailure("cannot export to \(path): \(reason). The runs that are not in it stay in the store")
    }
}
