import Glibc
import HoldfastJSON

/// What a run has changed, compared with the state before it.
struct Outcome: Sendable {
    /// A row that has come or gone. An update is one of each, and an element of a Redis key counts as a row.
    struct Row: Sendable {
        /// The name of the table, or the pattern of the Redis key.
        let table: String
        /// Each value inside a JSON object is a field of its own, such as `wallet->cents`.
        private(set) var fields: [String: String?] = [:]
        /// It is negative for a row that has gone.
        let count: Int
        let key: ServerKey?

        init(table: String, fields: [String: String?], count: Int, key: ServerKey? = nil) {
            self.table = table
            self.count = count
            self.key = key
            for (name, text) in fields {
                if let text, text.hasPrefix("{") || text.hasPrefix("[{"), let value = try? JSONValue(text: text) {
                    add(value, as: name)
                } else {
                    self.fields[name] = text
                }
            }
        }

        /// The column or the field of a hash that a field belongs to.
        static func column(of field: String) -> String { String(field.split(separator: "->").first ?? "") }

        private mutating func add(_ value: JSONValue, as name: String) {
            if let members = value.object, !members.isEmpty {
                for (member, value) in members.sorted(by: { $0.key < $1.key }) {
                    add(value, as: "\(name)->\(member.contains(where: \.isNumber) ? member.withoutTokens : member)")
                }
            } else if let elements = value.array, elements.contains(where: { $0.object != nil }) {
                for (place, element) in elements.enumerated() { add(element, as: "\(name)->\(place)") }
            } else {
                // Members that have ids as their names share a field.
                let earlier = (fields[name] ?? nil)?.split(separator: "\n").map(String.init) ?? []
                fields[name] = (earlier + [value.string ?? value.text]).sorted().joined(separator: "\n")
            }
        }
    }

    /// It begins the text of a value whose parts cannot be told apart.
    static let binaryPrefix: String = "binary:"

    var rows: [Row] = []
    var effects: [SideEffect] = []
    /// A read that has got the reply of the first call, although a write to its service may have changed that.
    var guess: String?
    /// The seconds by which the clocks were ahead at the end.
    var delay: Double = 0

    /// Whether so much time has passed in the run that the times which it has written are not comparable.
    var isLate: Bool { delay > 10 }

    /// Leaves out the tables, columns and effects that have one of these names. A star stands for any text.
    mutating func remove(_ patterns: [String]) {
        guard !patterns.isEmpty else { return }
        func isNamed(_ name: String) -> Bool { patterns.contains { fnmatch($0, name, 0) == 0 } }
        effects.removeAll { isNamed($0.name) || isNamed($0.title) }
        rows = rows.filter { !isNamed($0.table) }.map { row in
            let fields = row.fields.filter { field, _ in
                ![field, Row.column(of: field)].contains { isNamed("\(row.table).\($0)") }
            }
            return Row(table: row.table, fields: fields, count: row.count)
        }
    }
}

extension String {
    /// Has a star for each word of eight characters or more, as ids, random tokens and times are.
    var withoutTokens: String {
        if hasPrefix(Outcome.binaryPrefix) { return self }
        var (text, word) = ("", "")
        for character in self + " " {
            if character.isASCII, character.isLetter || character.isNumber || "+-./=_".contains(character) {
                word.append(character)
            } else {
                text += (word.count < 8 ? word : "*") + String(character)
                word = ""
            }
        }
        return String(text.dropLast())
    }
}
