import HoldfastRuntime

/// Replaces a word or a number of an input. libFuzzer cannot see Swift compare texts, and changes of single bytes
/// seldom lead to another keyword or to a number at the edge of its type.
struct WordMutator {
    private let words: [[UInt8]]

    private static let edges: [[UInt8]] = [
        "", "0", "-1", "1", "0.0000000001", "59", "60", "255", "65536", "2147483647", "4294967296", "9223372036854",
        "9007199254740993", "9223372036854775807", "-9223372036854775808", "18446744073709551615", "1e18", "1e308",
        "1e999", "nan", "inf", "null", "true", "[]", "{}", "\"\"", "\u{301}", "\u{FEFF}", "\u{661}", "\u{130}", "😀",
        #"\u0000"#, #"\ud83d"#, "%00", "\r\n",
    ].map { Array($0.utf8) }

    init(samples: [[UInt8]]) {
        words = Set(samples.flatMap { $0.split { !Self.isOfWord($0) } }).map(Array.init)
            .sorted { $0.lexicographicallyPrecedes($1) }
    }

    func changed(_ input: [UInt8], _ random: inout SeededGenerator) -> [UInt8] {
        let place = Int.random(in: 0...input.count, using: &random)
        let start = input[..<place].lastIndex { !Self.isOfWord($0) }.map { $0 + 1 } ?? 0
        let end = input[place...].firstIndex { !Self.isOfWord($0) } ?? input.count
        var changed = input
        let choices = Bool.random(using: &random) ? words : Self.edges
        changed.replaceSubrange(start..<end, with: choices.randomElement(using: &random) ?? [])
        return changed
    }

    private static func isOfWord(_ byte: UInt8) -> Bool {
        (97...122).contains(byte | 0x20) || (48...57).contains(byte) || byte == UInt8(ascii: "_")
            || byte == UInt8(ascii: "-")
    }
}
