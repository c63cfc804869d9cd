import HoldfastRuntime

/// Compares outcomes, and ignores what differs by chance: new ids, the time of day, and random values.
///
/// Each value inside JSON is compared by itself. A value that differs between two equal serial runs is compared without
/// its ids, tokens and times. If it still differs, there is no verdict until the user ignores it.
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
            return columns.map(Outcome.Row.column).map {
                "\(table).\(table.hasPrefix(Datum.keyPrefix) ? $0.withoutIDs : $0)"
            }
        }
    }

    private struct Column: Sendable, Hashable {
        let table: String
        let name: String

        var title: String { "\(table).\(name)" }
    }

    /// Times that are closer than so many minutes count as equal.
    private static let closeMinutes: Int = 15

    /// Each login that races another one leaves a spare session, which harms nobody.
    private static let ignoredTables: Set<String> = ["django_session"]

    private var noisyTables: Set<String> = []
    /// Their values are compared without ids, tokens and times.
    private var maskedColumns: Set<Column> = []
    private var noisyColumns: Set<Column> = []
    private(set) var noisyEffects: Set<String> = []
    private var noisyContents: Set<String> = []
    /// One time of each group of close ones, in minutes.
    private var times: [Int] = []
    /// In Unix seconds. A number within a year of it counts as a time.
    private let now: Int

    init(now: WallTime) { self.now = Int(now.seconds) }

    /// The tables, columns and effects that are not compared at all.
    var blindSpots: Set<String> { noisyTables.union(noisyEffects).union(noisyColumns.map(\.title)) }

    var masks: Set<String> { Set(maskedColumns.map(\.title)) }

    /// A value is noise if it differs between the outcomes of two equal serial runs.
    mutating func learn(from first: Outcome, and second: Outcome) {
        for difference in differences(of: first, from: second) where difference.extraRows == 0 {
            maskedColumns.formUnion(difference.columns.map { Column(table: difference.table, name: $0) })
        }
        for difference in differences(of: first, from: second) {
            if difference.extraRows != 0 || difference.columns.isEmpty {
                noisyTables.insert(difference.table)
            } else {
                noisyColumns.formUnion(difference.columns.map { Column(table: difference.table, name: $0) })
            }
        }
        for name in Set((first.effects + second.effects).map(\.name)) {
            if effects(name, in: first).count != effects(name, in: second).count { noisyEffects.insert(name) }
            if missingContent(of: name, in: first, from: second) != nil { noisyContents.insert(name) }
        }
    }

    /// The effects of one name, without those that repeat both the key and the content of an earlier one.
    mutating func effects(_ name: String, in outcome: Outcome) -> [SideEffect] {
        var seen: Set<[String]> = []
        return outcome.effects.filter { effect in
            guard effect.name == name, let key = effect.key else { return effect.name == name }
            let content = effect.isExact == true ? effect.content ?? "" : plain(effect.content ?? "")
            return seen.insert([key, outcome.isLate ? content.replacing(/time-of-[0-9]+/, with: "") : content]).inserted
        }
    }

    /// The content of an effect that `expected` has more often than `outcome`.
    mutating func missingContent(of name: String, in outcome: Outcome, from expected: Outcome) -> String? {
        guard !noisyContents.contains(name) else { return nil }
        var present: [String: Int] = [:]
        for effect in effects(name, in: outcome) {
            present[plain(effect.content ?? ""), default: 0] += 1
        }
        for effect in effects(name, in: expected) {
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

    /// The fields that are not null. A noisy column is compared only by that.
    private mutating func plainFields(of row: Outcome.Row) -> [String: String] {
        var fields: [String: String] = [:]
        for case (let name, let value?) in row.fields {
            let column = Column(table: row.table, name: name)
            guard !noisyColumns.contains(column) else {
                fields[name] = ""
                continue
            }
            let text = plain(value)
            fields[name] = Self.unordered(maskedColumns.contains(column) ? text.withoutTokens : text)
        }
        return fields
    }

    private mutating func plain(_ value: String) -> String {
        // Most values have no year and no new id, and a regular expression is slow.
        guard value.utf8.count(where: { $0 >= UInt8(ascii: "0") && $0 <= UInt8(ascii: "9") }) >= 9 else { return value }
        var text = value.contains(TwinDatabase.idPrefix) ? value.replacing(/\b7700[0-9]{5}\b/, with: "new") : value
        for match in text.matches(of: /\b([0-9]{10})(?:[0-9]{3}|\.[0-9]+)?\b/.wordBoundaryKind(.simple)) {
            guard let seconds = Int(match.1), abs(seconds - now) < 366 * 86_400 else { continue }
            text.replace(match.0, with: name(ofMinute: seconds / 60), maxReplacements: 1)
        }
        guard text.contains(":") else { return text }
        let pattern = /([0-9]{4})-([0-9]{2})-([0-9]{2})[T ]([0-9]{2}):([0-9]{2}):[0-9]{2}(?:\.[0-9]+)?/
        for match in text.matches(of: pattern) {
            let parts = [match.1, match.2, match.3, match.4, match.5].compactMap { Int($0) }
            guard parts.count == 5 else { continue }
            let minutes = (Self.day(year: parts[0], month: parts[1], day: parts[2]) * 24 + parts[3]) * 60 + parts[4]
            text.replace(match.0, with: name(ofMinute: minutes), maxReplacements: 1)
        }
        return text
    }

    private mutating func name(ofMinute minute: Int) -> String {
        if let group = times.firstIndex(where: { abs($0 - minute) < Self.closeMinutes }) { return "time-of-\(group)" }
        times.append(minute)
        return name(ofMinute: minute)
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
