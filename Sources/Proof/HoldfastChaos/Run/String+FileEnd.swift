import Foundation

extension String {
    /// The last bytes of a file that may be long, such as a log. It is empty if the file cannot be read.
    package init(endOfFile path: String, atMost limit: Int = 1 << 20) {
        let file = FileHandle(forReadingAtPath: path)
        defer { try? file?.close() }
        let size = (try? file?.seekToEnd()) ?? 0
        try? file?.seek(toOffset: size - Swift.min(size, UInt64(limit)))
        self.init(decoding: (try? file?.read(upToCount: limit)) ?? Data(), as: UTF8.self)
    }
}
