import Glibc

/// What a run has changed, compared with the state before it.
struct Outcome: Sendable {
    /// A row that has come or gone. An update is one of each, and an element of a Redis key counts as a row.
    struct Row: Sendable {
        /// The name of the table, or the pattern of the Redis key.
        let table: String
        let fields: [String: String?]
        /// It is negative for a row that has gone.
        let count: Int
        var key: ServerKey?
    }

    var rows: [Row] = []
    var effects: [SideEffect] = []
    /// A read that has got the reply of the first call, although a write to its service may have changed that.
    var guess: String?

    func count(of effect: String) -> Int { effects.count { $0.name == effect } }

    /// Leaves out the tables, columns and effects that have one of these names. A star stands for any text.
    mutating func remove(_ patterns: [String]) {
        guard !patterns.isEmpty else { return }
        func isNamed(_ name: String) -> Bool { patterns.contains { fnmatch($0, name, 0) == 0 } }
        effects.removeAll { isNamed($0.name) }
        rows = rows.filter { !isNamed($0.table) }.map { row in
            Row(table: row.table, fields: row.fields.filter { !isNamed("\(row.table).\($0.key)") }, count: row.count)
        }
    }
}

/// Compares outcomes, and ignores what differs by chance: new ids, the time of day, and random values.
struct OutcomeComparison: Sendable {
    /// How one table differs from that of another outcome.
    struct Difference: Sendable {
        let table: String
        /// It is negative if rows are missing.
        let extraRows: Int
        /// The columns whose values differ.
        let columns: [String]

        /// See ``Cause/damage``.
        var damage: [String] {
            if extraRows != 0 || columns.isEmpty { return ["rows of \(table)"] }
            // The fields of a hash are often ids.
            return columns.map { "\(table).\(table.hasPrefix(Datum.keyPrefix) ? $0.withoutIDs : $0)" }
        }
    }

    private struct Column: Sendable, Hashable {
        let table: String
        let name: String
    }

    /// Times that are closer than so many minutes count as equal.
    private static let closeMinutes: Int = 15

    /// Each login that races another one leaves a spare session, which harms nobody.
    private static let ignoredTables: Set<String> = ["django_session"]

    private var noisyTables: Set<String> = []
    private var noisyColumns: Set<Column> = []
    private(set) var noisyEffects: Set<String> = []
    private var noisyContents: Set<String> = []
    /// One time of each group of close ones, in minutes.
    private var times: [Int] = []

    /// The tables and columns that are not compared.
    var blindSpots: Set<String> { noisyTables.union(noisyColumns.map { "\($0.table).\($0.name)" }) }

    /// Whatever differs between the outcomes of two equal serial runs is noise.
    mutating func learn(from first: Outcome, and second: Outcome) {
        for difference in differences(of: first, from: second) {
            if difference.extraRows != 0 || difference.columns.isEmpty {
                noisyTables.insert(difference.table)
            } else {
                noisyColumns.formUnion(difference.columns.map { Column(table: difference.table, name: $0) })
            }
        }
        let names = Set((first.effects + second.effects).map(\.name))
        noisyEffects.formUnion(names.filter { first.count(of: $0) != second.count(of: $0) })
        for name in names where missingContent(of: name, in: first, from: second) != nil { noisyContents.insert(name) }
    }

    /// The content of an effect that `expected` has more often than `outcome`.
    mutating func missingContent(of name: String, in outcome: Outcome, from expected: Outcome) -> String? {
        guard !noisyContents.contains(name) else { return nil }
        var present: [String: Int] = [:]
        for effect in outcome.effects where effect.name == name {
            present[plain(effect.content ?? ""), default: 0] += 1
        }
        for effect in expected.effects where effect.name == name {
            let content = plain(effect.content ?? "")
            present[content, default: 0] -= 1
            if present[content] == -1 { return effect.content ?? "" }
        }
        return nil
    }

    mutating func differences(of outcome: Outcome, from expected: Outcome) -> [Difference] {
        var balances: [String: [[String: String]: Int]] = [:]
        for (rows, sign) in [(outcome.rows, 1), (expected.rows, -1)] {
            for row in rows where !noisyTables.contains(row.table) && !Self.ignoredTables.contains(row.table) {
                let fields = plainFields(of: row)
                balances[row.table, default: [:]][fields, default: 0] += sign * row.count
            }
        }
        return balances.sorted { $0.key < $1.key }.compactMap { table, balance in
            let rows = balance.filter { $0.value != 0 }
            guard !rows.isEmpty else { return nil }
            let columns = Set(rows.keys.flatMap(\.keys)).sorted().filter { column in
                let values = Dictionary(rows.map { ($0.key[column], $0.value) }, uniquingKeysWith: +)
                return values.values.contains { $0 != 0 }
            }
            return Difference(table: table, extraRows: rows.values.reduce(0, +), columns: columns)
        }
    }

    /// The fields that are not null. Of a noisy column only that counts.
    private mutating func plainFields(of row: Outcome.Row) -> [String: String] {
        var fields: [String: String] = [:]
        for case (let name, let value?) in row.fields {
            fields[name] =
                noisyColumns.contains(Column(table: row.table, name: name)) ? "" : Self.unordered(plain(value))
        }
        return fields
    }

    private mutating func plain(_ value: String) -> String {
        // Most values have no year and no new id, and a regular expression is slow.
        guard value.utf8.count(where: { $0 >= UInt8(ascii: "0") && $0 <= UInt8(ascii: "9") }) >= 9 else { return value }
        var text = value.contains(TwinDatabase.idPrefix) ? value.replacing(/\b7700[0-9]{5}\b/, with: "new") : value
        guard text.contains(":") else { return text }
        let pattern = /([0-9]{4})-([0-9]{2})-([0-9]{2})[T ]([0-9]{2}):([0-9]{2}):[0-9]{2}(?:\.[0-9]+)?/
        for match in text.matches(of: pattern) {
            let parts = [match.1, match.2, match.3, match.4, match.5].compactMap { Int($0) }
            guard parts.count == 5 else { continue }
            let minutes = (Self.day(year: parts[0], month: parts[1], day: parts[2]) * 24 + parts[3]) * 60 + parts[4]
            if !times.contains(where: { abs($0 - minutes) < Self.closeMinutes }) { times.append(minutes) }
            let group = times.firstIndex { abs($0 - minutes) < Self.closeMinutes } ?? 0
            text.replace(match.0, with: "time \(group)", maxReplacements: 1)
        }
        return text
    }

    /// A list that is made from a set has an order that depends on the process, so no serial run shows it as noise.
    private static func unordered(_ value: String) -> String {
        guard value.hasPrefix("["), value.hasSuffix("]"), !value.contains("{") else { return value }
        return value.dropFirst().dropLast().split(separator: ",").map { $0.drop { $0 == " " } }.sorted()
            .joined(separator: ",")
    }

    /// The number of a day. The year begins in March here, so that the leap day is its last.
    private static func day(year: Int, month: Int, day: Int) -> Int {
        let years = month < 3 ? year - 1 : year
        return years * 365 + years / 4 - years / 100 + years / 400 + (153 * ((month + 9) % 12) + 2) / 5 + day
    }
}
