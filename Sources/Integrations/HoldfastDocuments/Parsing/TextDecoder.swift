import Glibc

/// Turns the bytes of a text into UTF-8 with iconv(3), piece by piece. Invalid bytes become U+FFFD.
final class TextDecoder {
    private let encoding: TextEncoding
    private let converter: iconv_t
    /// The beginning of a character whose rest is in the next piece.
    private var kept: [UInt8] = []
    private var isFirst = true

    /// - Throws: ``DocumentError`` with `unreadable` for an encoding that this machine does not know.
    init(_ encoding: TextEncoding) throws(DocumentError) {
        guard let opened = iconv_open("UTF-8", encoding.name), Int(bitPattern: opened) != -1 else {
            throw DocumentError(
                .unreadable, "the text's encoding is unknown here: \(encoding.name). Save the file as UTF-8")
        }
        self.encoding = encoding
        converter = opened
    }

    deinit { iconv_close(converter) }

    /// - Parameter isLast: Whether nothing follows.
    func decode(_ bytes: [UInt8], isLast: Bool = false) -> [UInt8] {
        var rest = ArraySlice(kept + bytes)
        // JIS X 0213 has Outlook's additions to JIS X 0208.
        if encoding.name == TextEncoding.japanese.name { rest.replace("\u{1B}$B".utf8, with: "\u{1B}$(Q".utf8) }
        var text: [UInt8] = []
        while !rest.isEmpty {
            let (used, failure) = rest.withUnsafeBytes { convert($0, into: &text) }
            rest = rest.dropFirst(used)
            if failure == EINVAL, !isLast { break }
            guard failure == EILSEQ || failure == EINVAL, let byte = rest.popFirst() else { continue }
            // Old programs append to logs in UTF-8 too.
            text += (encoding == .utf8 ? TextEncoding.western.text([byte]) : "\u{FFFD}").utf8
        }
        kept = Array(rest)
        // Converters of Hebrew and Vietnamese hold a letter back, in case an accent follows.
        if isLast { _ = convert(UnsafeRawBufferPointer(start: nil, count: 0), into: &text) }
        if isFirst, !text.isEmpty {
            isFirst = false
            text.trimPrefix("\u{FEFF}".utf8)
        }
        return text
    }

    /// - Returns: How many bytes it has used, and the `errno` that says why it has stopped, or 0.
    private func convert(_ input: UnsafeRawBufferPointer, into text: inout [UInt8]) -> (used: Int, failure: Int32) {
        withUnsafeTemporaryAllocation(of: CChar.self, capacity: ByteSource.pieceSize) { output in
            var from = UnsafeMutablePointer(mutating: input.baseAddress?.assumingMemoryBound(to: CChar.self))
            var left = input.count
            var to = output.baseAddress
            var room = output.count
            let failure = iconv(converter, &from, &left, &to, &room) == -1 ? errno : 0
            text += UnsafeRawBufferPointer(start: output.baseAddress, count: output.count - room)
            return (input.count - left, failure)
        }
    }
}
