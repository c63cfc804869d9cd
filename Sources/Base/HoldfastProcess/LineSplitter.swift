import Glibc

/// Cuts a stream of bytes into lines.
package struct LineSplitter: Sendable {
    /// A line longer than the splitter allows.
    package struct TooLong: Error, Sendable, Hashable, CustomStringConvertible {
        package let limit: Int
        package var description: String { "a line is longer than \(limit) bytes" }
    }

    private let limit: Int
    private var line: [UInt8] = []

    /// - Parameter limit: The most bytes in a line.
    package init(limit: Int) { self.limit = limit }

    /// The lines that these bytes complete, without empty ones.
    package mutating func feed(_ bytes: [UInt8]) throws(TooLong) -> [[UInt8]] {
        var lines: [[UInt8]] = []
        var rest = bytes[...]
        while let end = Self.lineEnd(in: rest) {
            try append(rest[..<end])
            if line.last == UInt8(ascii: "\r") { line.removeLast() }
            if !line.isEmpty { lines.append(line) }
            line = []
            rest = rest[(end + 1)...]
        }
        try append(rest)
        return lines
    }

    private static func lineEnd(in bytes: ArraySlice<UInt8>) -> Int? {
        bytes.withUnsafeBytes { buffer in
            guard let start = buffer.baseAddress, let end = memchr(start, 0x0A, buffer.count) else { return nil }
            return bytes.startIndex + start.distance(to: UnsafeRawPointer(end))
        }
    }

    private mutating func append(_ bytes: ArraySlice<UInt8>) throws(TooLong) {
        guard line.count + bytes.count <= limit else { throw TooLong(limit: limit) }
        line += bytes
    }
}
