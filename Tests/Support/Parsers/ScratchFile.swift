import Foundation

/// A file in memory for parsers that read only files. It is gone afterwards.
enum ScratchFile {
    static func with(_ bytes: [UInt8], _ body: (_ path: String) throws -> Void) rethrows {
        let path = "/dev/shm/holdfast-parser-\(getpid()).yml"
        defer { unlink(path) }
        if FileManager.default.createFile(atPath: path, contents: Data(bytes)) { try body(path) }
    }
}
