import Foundation
import HoldfastRuntime

/// A time zone's offsets from UTC, read from its file in the machine's `tzdata` (RFC 9636).
///
/// Foundation has the rules built in that were known when Swift was released, and governments change them every year.
/// All times are Unix seconds.
package struct ZoneRules: Sendable, Hashable {
    struct Change: Sendable, Hashable {
        var time: Int64
        var offset: Int64
    }

    private let first: Int64
    private let changes: [Change]
    /// What holds after the last change.
    private let yearly: YearlyRule?

    /// Nil if the machine has no such file, or it cannot be read.
    package init?(named name: String) {
        let folder: String = getenv("TZDIR").map { String(cString: $0) } ?? ""
        let path: String = (folder.isEmpty ? "/usr/share/zoneinfo" : folder) + "/" + name
        guard let file = FileManager.default.contents(atPath: path) else { return nil }
        self.init(file: Array(file))
    }

    package init?(file: [UInt8]) {
        func number(at start: Int, bytes: Int) -> Int64 {
            file[start + 1..<start + bytes].reduce(Int64(Int8(bitPattern: file[start]))) { $0 << 8 | Int64($1) }
        }
        /// The counts in a header, and where its data ends. Times have 4 bytes in the first part, and 8 in the second.
        func part(at start: Int, timeBytes: Int) -> (changes: Int, types: Int, end: Int)? {
            guard file.count >= start + 44, file[start...].starts(with: "TZif".utf8) else { return nil }
            let counts: [Int] = (0..<6).map { Int(number(at: start + 20 + 4 * $0, bytes: 4)) }
            let sizes: [Int] = [1, 1, timeBytes + 4, timeBytes + 1, 6, 1]
            let end: Int = start + 44 + zip(counts, sizes).map(*).reduce(0, +)
            return counts.allSatisfy { $0 >= 0 } && counts[4] > 0 && end <= file.count
                ? (counts[3], counts[4], end) : nil
        }
        guard let old = part(at: 0, timeBytes: 4), let new = part(at: old.end, timeBytes: 8) else { return nil }
        let times: Int = old.end + 44
        let kinds: ArraySlice<UInt8> = file[(times + 8 * new.changes)...].prefix(new.changes)
        guard kinds.allSatisfy({ $0 < new.types }) else { return nil }
        let offsets: [Int64] = (0..<new.types).map { number(at: kinds.endIndex + 6 * $0, bytes: 4) }
        first = offsets[0]
        changes = kinds.enumerated().map {
            Change(time: number(at: times + 8 * $0, bytes: 8), offset: offsets[Int($1)])
        }
        let footer: String = String(decoding: file[new.end...].filter { $0 != 0x0A }, as: UTF8.self)
        yearly = YearlyRule(footer)
        if yearly == nil, footer.contains(",") { return nil }
    }

    package func offset(at time: Int64) -> Int64 {
        if let yearly, time >= changes.last?.time ?? .min {
            return yearly.changes(around: time).last { $0.time <= time }?.offset ?? first
        }
        return changes.last { $0.time <= time }?.offset ?? first
    }

    package func nextChange(after time: Int64) -> Int64? {
        let next: Change? =
            time < changes.last?.time ?? .min
            ? changes.reversed().prefix { $0.time > time }.last
            : yearly?.changes(around: time).first { $0.time > time }
        return next?.time
    }
}

/// Summer time as POSIX writes it: `CET-1CEST,M3.5.0,M10.5.0/3`. Offsets count westwards there.
private struct YearlyRule: Sendable, Hashable {
    /// A weekday in a week of a month, where week 5 is the last, and a local time that may lie outside the day.
    private struct Moment: Sendable, Hashable {
        let month: Int64
        let week: Int64
        let weekday: Int64
        let seconds: Int64

        init?(_ text: Substring) {
            let halves: [Substring] = text.split(separator: "/")
            let numbers: [Int64] =
                halves.first?.dropFirst().split(separator: ".").compactMap { Int8($0).map(Int64.init) } ?? []
            guard text.first == "M", numbers.count == 3,
                let seconds = halves.count > 1 ? YearlyRule.seconds(halves[1]) : 7200
            else { return nil }
            (month, week, weekday, self.seconds) = (numbers[0], numbers[1], numbers[2], seconds)
        }

        func local(in year: Int64) -> Int64 {
            let start: CivilDate = CivilDate(year: year, month: month, day: 1)
            let day: Int64 = start.dayNumber + (weekday - start.weekday + 7) % 7 + 7 * (week - 1)
            return (day < start.firstOfNextMonth.dayNumber ? day : day - 7) * 86_400 + seconds
        }
    }

    private let standard: Int64
    private let summer: Int64
    private let start: Moment
    private let end: Moment

    init?(_ text: String) {
        let parts: [Substring] = text.split(separator: ",")
        guard parts.count == 3, let start = Moment(parts[1]), let end = Moment(parts[2]) else { return nil }
        // Names are letters, or anything between < and >.
        var isName: Bool = false
        let offsets: [Int64] = parts[0].split { character in
            if character == "<" || character == ">" { isName.toggle() }
            return isName || character == ">" || character.isLetter
        }.compactMap(Self.seconds)
        guard let west = offsets.first else { return nil }
        (standard, summer) = (-west, offsets.count > 1 ? -offsets[1] : 3600 - west)
        (self.start, self.end) = (start, end)
    }

    /// The changes of the year of `time` and of the two years next to it, in order.
    func changes(around time: Int64) -> [ZoneRules.Change] {
        let year: Int64 = CivilDate(day: time / 86_400).year
        return (year - 1...year + 1).flatMap { year in
            [
                ZoneRules.Change(time: start.local(in: year) - standard, offset: summer),
                ZoneRules.Change(time: end.local(in: year) - summer, offset: standard),
            ]
        }.sorted { $0.time < $1.time }
    }

    /// `-3:30`
    private static func seconds(_ text: Substring) -> Int64? {
        let parts: [Int16] = text.split(separator: ":").compactMap { Int16($0) }
        let total: Int64 = zip(parts, [3600, 60, 1]).reduce(0) { $0 + abs(Int64($1.0)) * $1.1 }
        return parts.isEmpty ? nil : text.first == "-" ? -total : total
    }
}
