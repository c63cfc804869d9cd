import Glibc
package import NIOCore

/// The place of one value of Redis' protocol, in version 2 or 3, at the beginning of a buffer. hiredis decodes such
/// values, but does not tell where each one ends, and a link must pass on the very bytes that it has got.
package struct RESPFrame {
    package private(set) var length: Int = 0
    /// The places of the strings and numbers in it. Nil stands for a null.
    private var scalars: [Range<Int>?] = []

    /// No server accepts a longer string, so such a line is taken as plain text.
    private static let largestSize: Int = 1 << 30

    /// Nil if the value is not complete.
    package init?(_ buffer: ByteBuffer) {
        let isComplete: Bool = buffer.withUnsafeReadableBytes { read($0) }
        if !isComplete { return nil }
    }

    func words(of buffer: ByteBuffer) -> [String] {
        scalars.map { place in
            place.flatMap { buffer.getString(at: buffer.readerIndex + $0.lowerBound, length: min($0.count, 400)) }
                ?? "nil"
        }
    }

    /// The whole strings and numbers. Nil stands for a null.
    package func values(of buffer: ByteBuffer) -> [[UInt8]?] {
        scalars.map { $0.flatMap { buffer.getBytes(at: buffer.readerIndex + $0.lowerBound, length: $0.count) } }
    }

    private mutating func read(_ bytes: UnsafeRawBufferPointer) -> Bool {
        var missing: Int = 1
        while missing > 0 {
            guard let base = bytes.baseAddress, let found = memchr(base + length, 10, bytes.count - length) else {
                return false
            }
            let lineEnd: Int = UnsafeRawPointer(found) - base
            let start: Int = length
            let text: Range<Int> = min(start + 1, lineEnd)..<max(min(start + 1, lineEnd), lineEnd - 1)
            let digits: UnsafeRawBufferPointer = UnsafeRawBufferPointer(
                start: base + text.lowerBound, count: text.count)
            let size: Int? = Int(String(decoding: digits, as: UTF8.self)).flatMap { $0 <= Self.largestSize ? $0 : nil }
            length = lineEnd + 1
            missing -= 1
            switch (Character(UnicodeScalar(bytes[start])), size) {
            case ("_", _), ("$", .some(..<0)), ("*", .some(..<0)): scalars.append(nil)
            case ("$", let size?), ("=", let size?), ("!", let size?):
                guard length + max(size, 0) + 2 <= bytes.count else { return false }
                scalars.append(length..<length + max(size, 0))
                length += max(size, 0) + 2
            case ("*", let size?), ("~", let size?), (">", let size?): missing += max(size, 0)
            case ("%", let size?): missing += 2 * max(size, 0)
            case ("|", let size?): missing += 2 * max(size, 0) + 1
            case ("+", _), ("-", _), (":", _), (",", _), ("#", _), ("(", _): scalars.append(text)
            default: scalars.append(start..<text.upperBound)
            }
        }
        return true
    }
}
