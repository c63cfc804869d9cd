/// Reads bytes that are not UTF-8 as Windows-1252.
enum UTF8Repair {
    /// The characters of the bytes 0x80 to 0x9F. Those without one are left out of a text.
    private static let marks: [Unicode.Scalar?] = [
        "€", nil, "‚", "ƒ", "„", "…", "†", "‡", "ˆ", "‰", "Š", "‹", "Œ", nil, "Ž", nil, nil, "‘", "’", "“", "”", "•",
        "–",
        "—", "˜", "™", "š", "›", "œ", nil, "ž", "Ÿ",
    ]

    /// How many bytes at the end begin a character that the next piece may complete.
    static func cutOff(_ bytes: [UInt8]) -> Int {
        for back in 1...3 where back <= bytes.count {
            let byte = bytes[bytes.count - back]
            if byte < 0x80 { return 0 }
            if byte >= 0xC0 {
                let length = byte >= 0xF0 ? 4 : byte >= 0xE0 ? 3 : 2
                return length > back ? back : 0
            }
        }
        return 0
    }

    static func text(_ bytes: some Collection<UInt8>) -> String {
        String(validating: bytes, as: UTF8.self) ?? western(Array(bytes))
    }

    /// For bytes that are probably Windows-1252, even if they are valid UTF-8.
    static func western(_ bytes: [UInt8]) -> String {
        let isMixed: Bool = bytes.indices.contains { isSurelyUTF8(at: $0, in: bytes) }
        var text = String.UnicodeScalarView()
        var place: Int = 0
        while place < bytes.count {
            let scalar: Unicode.Scalar? = isMixed ? Self.scalar(in: bytes, at: place) : nil
            let byte: UInt8 = bytes[place]
            if let shown = scalar ?? ((0x80..<0xA0).contains(byte) ? marks[Int(byte) - 0x80] : Unicode.Scalar(byte)) {
                text.append(shown)
            }
            place += scalar.map(UTF8.width) ?? 1
        }
        return String(text)
    }

    /// Nil if no character of UTF-8 begins there.
    private static func scalar(in bytes: [UInt8], at place: Int) -> Unicode.Scalar? {
        if place < bytes.count, bytes[place] < 0x80 { return Unicode.Scalar(bytes[place]) }
        var (parser, rest) = (UTF8.ForwardParser(), bytes[place...].makeIterator())
        guard case .valid(let scalar) = parser.parseScalar(from: &rest) else { return nil }
        return UTF8.decode(scalar)
    }

    /// The bytes of … ‘ ’ “ ” – — ™ « ® », the no-break space and the soft hyphen in Windows-1252.
    private static let signs: [UInt8] = [0x85, 0x91, 0x92, 0x93, 0x94, 0x96, 0x97, 0x99, 0xAB, 0xAE, 0xBB, 0xA0, 0xAD]

    /// In Windows-1252, a letter and the signs behind it can be valid UTF-8 by chance: `ß“` is U+07D3.
    private static func isSurelyUTF8(at place: Int, in bytes: [UInt8]) -> Bool {
        guard bytes[place] >= 0xC2, let width = scalar(in: bytes, at: place).map(UTF8.width) else { return false }
        // No word ends with Â, and only one in capitals ends with Ã.
        let isAfterCapital: Bool = place > 0 && (0x41...0x5A).contains(bytes[place - 1])
        if bytes[place] == 0xC2 || bytes[place] == 0xC3 && !isAfterCapital { return true }
        if bytes[place + 1..<place + width].allSatisfy(signs.contains) { return false }
        // These begin Latin letters, common signs and emoji. The letters of other scripts come in rows.
        return [0xC3, 0xC4, 0xC5, 0xE1, 0xE2, 0xEF, 0xF0].contains(bytes[place])
            || scalar(in: bytes, at: place + width)?.isASCII == false
    }
}
