import Glibc

/// Turns the bytes of a text into UTF-8, piece by piece. It never fails: what is no character becomes U+FFFD.
final class TextDecoder {
    private let converter: iconv_t?
    /// The beginning of a character whose rest is in the next piece.
    private var kept: [UInt8] = []
    private var isFirst = true
    private let isJapanese: Bool

    /// - Throws: ``DocumentError`` with `unreadable` for an encoding that this machine does not know.
    init(_ encoding: TextEncoding) throws(DocumentError) {
        isJapanese = encoding == .japanese
        guard case .named(let name) = encoding else {
            converter = nil
            return
        }
        let opened = iconv_open("UTF-8", name)
        // iconv_open answers (iconv_t)-1 for an encoding that it does not know.
        guard let opened, Int(bitPattern: opened) != -1 else {
            throw DocumentError(
                .unreadable, "the text's encoding is unknown here: \(name.prefix(60)). Save the file as UTF-8")
        }
        converter = opened
    }

    deinit { if let converter { iconv_close(converter) } }

    /// - Parameter isLast: Whether nothing follows.
    func decode(_ bytes: [UInt8], isLast: Bool = false) -> [UInt8] {
        let bytes = kept + bytes
        kept = []
        var text: [UInt8]
        if let converter {
            // JIS X 0213 has Outlook's additions to JIS X 0208.
            text = convert(isJapanese ? bytes.replacing("\u{1B}$B".utf8, with: "\u{1B}$(Q".utf8) : bytes, converter)
            if isLast { text += flush(converter) }
            if isLast, !kept.isEmpty { text += "\u{FFFD}".utf8 }
        } else {
            let rest = isLast ? 0 : UTF8Repair.cutOff(bytes)
            kept = Array(bytes.suffix(rest))
            let whole = bytes.dropLast(rest)
            text = Array(UTF8Repair.text(whole).utf8)
        }
        if isFirst, !text.isEmpty {
            isFirst = false
            if text.starts(with: [0xEF, 0xBB, 0xBF]) { text.removeFirst(3) }
        }
        return text
    }

    /// Converters of Hebrew and Vietnamese hold a letter back, in case an accent follows.
    private func flush(_ converter: iconv_t) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: 32) { output, count in
            var to = UnsafeMutableRawPointer(output.baseAddress)?.assumingMemoryBound(to: CChar.self)
            var room: Int = output.count
            _ = iconv(converter, nil, nil, &to, &room)
            count = output.count - room
        }
    }

    private func convert(_ bytes: [UInt8], _ converter: iconv_t) -> [UInt8] {
        var input = bytes
        var text: [UInt8] = []
        var output = [UInt8](repeating: 0, count: ByteSource.pieceSize)
        input.withUnsafeMutableBytes { input in
            var from = input.baseAddress?.assumingMemoryBound(to: CChar.self)
            var left = input.count
            while left > 0 {
                var (written, code) = (0, Int32(0))
                output.withUnsafeMutableBytes { output in
                    var to = output.baseAddress?.assumingMemoryBound(to: CChar.self)
                    var room = output.count
                    if iconv(converter, &from, &left, &to, &room) == -1 { code = errno }
                    written = output.count - room
                }
                text += output.prefix(written)
                if code == EINVAL {
                    kept = Array(bytes.suffix(left))
                    return
                }
                if code == EILSEQ {
                    text += "\u{FFFD}".utf8
                    from = from.map { $0 + 1 }
                    left -= 1
                }
            }
        }
        return text
    }
}
