extension StringProtocol {
    /// How many columns a terminal needs for the text: two for each character of East Asian scripts, and for emoji.
    package var columns: Int { reduce(0) { $0 + $1.columns } }
}

extension String {
    /// The text, or as much of its beginning as fits into these columns. Colours take none.
    package func cut(to width: Int) -> String {
        let colour = /\u{1B}\[[0-9;]*m/
        if replacing(colour, with: "").columns <= width { return self }
        var (kept, room, rest) = ("", width - 1, self[...])
        while let next = rest.first {
            if let code = rest.prefixMatch(of: colour) {
                kept += code.output
                rest = rest[code.range.upperBound...]
                continue
            }
            room -= next.columns
            if room < 0 { break }
            kept.append(next)
            rest.removeFirst()
        }
        return kept + "…" + (kept.contains("\u{1B}") ? "\u{1B}[0m" : "")
    }
}

extension Character {
    fileprivate var columns: Int {
        guard let first = unicodeScalars.first, first.value >= 0x1100 else { return 1 }
        let isWide =
            first.properties.isEmojiPresentation || unicodeScalars.contains("\u{FE0F}")
            || Self.wide.contains { $0.contains(first.value) }
        return isWide ? 2 : 1
    }

    /// The blocks of wide and fullwidth characters (Unicode Standard Annex 11).
    private static let wide: [ClosedRange<UInt32>] = [
        0x1100...0x115F, 0x2E80...0x303E, 0x3041...0xA4CF, 0xA960...0xA97F, 0xAC00...0xD7A3, 0xF900...0xFAFF,
        0xFE10...0xFE19, 0xFE30...0xFE6F, 0xFF01...0xFF60, 0xFFE0...0xFFE6, 0x16FE0...0x18DFF, 0x1AFF0...0x1B2FF,
        0x20000...0x3FFFD,
    ]
}
