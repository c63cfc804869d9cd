/// The tables that a statement names. It knows no grammar, so it sees nothing behind a view, a trigger or a function.
struct SQLNames {
    private static let beforeTable: Set<String> = ["copy", "from", "into", "join", "table", "truncate", "update"]
    private static let modifiers: Set<String> = ["lateral", "only", "table"]
    private static let longestStatement: Int = 100_000

    private(set) var tables: [String] = []
    /// Those of them that it writes.
    private(set) var targets: [String] = []
    /// Whether it may write more than its text and its answer show.
    private(set) var isOpaque: Bool = false
    /// Whether it may take a lock that lasts as long as the connection.
    let locksSession: Bool

    init(_ sql: String) {
        let words = Self.words(of: sql)
        locksSession = words.contains { $0.hasPrefix("pg_advisory_lock") || $0.hasPrefix("pg_try_advisory_lock") }
        for place in words.indices where Self.beforeTable.contains(words[place]) {
            if words[place] == "update", place > 0, ["do", "for", "key"].contains(words[place - 1]) { continue }
            let rest = words[(place + 1)...].drop(while: Self.modifiers.contains)
            guard let name = rest.first, name != "(" else { continue }
            let isCall = words[place] == "from" && rest.dropFirst().first == "("
            if !isCall, !tables.contains(name) { tables.append(name) }
            let isTarget = !["from", "join"].contains(words[place]) || place > 0 && words[place - 1] == "delete"
            if isTarget { targets.append(name) }
        }
        let calls = zip(words, words.dropFirst()).contains { $1 == "(" && !Self.isBuiltIn($0) }
        // PostgreSQL does not tell how many rows the parts of a WITH have written.
        let hasHiddenWrites = words.first == "with" && !targets.isEmpty
        isOpaque = tables.isEmpty && calls || hasHiddenWrites || ["do", "execute"].contains(words.first)
    }

    private static func isBuiltIn(_ name: String) -> Bool {
        name.hasPrefix("pg_") || ["(", "hashtext", "now", "select", "set_config", "version"].contains(name)
    }

    /// The names in lower case without their schemas, and the opening parentheses.
    private static func words(of sql: String) -> [String] {
        var words: [String] = []
        var word: [UInt8] = []
        var isQuoted = false
        for byte in Array(sql.utf8.prefix(longestStatement)) + [UInt8(ascii: " ")] {
            if byte == UInt8(ascii: "'") { isQuoted.toggle() }
            if isQuoted || byte == UInt8(ascii: "\"") { continue }
            let lower = byte | 32
            if lower >= UInt8(ascii: "a") && lower <= UInt8(ascii: "z") {
                word.append(lower)
            } else if byte >= UInt8(ascii: "0") && byte <= UInt8(ascii: "9") || byte == UInt8(ascii: "_") || byte > 127
            {
                word.append(byte)
            } else {
                if !word.isEmpty, byte != UInt8(ascii: ".") { words.append(String(decoding: word, as: UTF8.self)) }
                if byte == UInt8(ascii: "(") { words.append("(") }
                word.removeAll(keepingCapacity: true)
            }
        }
        return words
    }
}
