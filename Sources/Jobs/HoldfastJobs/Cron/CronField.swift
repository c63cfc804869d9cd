package import HoldfastRuntime

/// One of the five fields of a crontab line, as the set of numbers that it allows.
package struct CronField: Hashable, Sendable {
    package enum Kind: String, Sendable {
        case minute, hour, day, month, weekday

        var range: ClosedRange<Int> {
            switch self {
            case .minute: 0...59
            case .hour: 0...23
            case .day: 1...31
            case .month: 1...12
            // Sunday is 0 and 7.
            case .weekday: 0...7
            }
        }

        /// After how many steps the values repeat.
        var period: Int { self == .weekday ? 7 : range.count }

        var names: [String] {
            switch self {
            case .month: ["", "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"]
            case .weekday: ["sun", "mon", "tue", "wed", "thu", "fri", "sat"]
            case .minute, .hour, .day: []
            }
        }
    }

    /// Bit n is set if n is allowed.
    private(set) var bits: UInt64 = 0
    /// Whether the field begins with a star: every hour, or every so many.
    package let isStar: Bool
    /// Whether the field is a star without a step, so that it restricts nothing. Both day fields have to match then.
    package let isAny: Bool
    /// The allowed days whose date differs from month to month.
    package private(set) var movingDays: Set<MovingDay> = []

    /// - Throws: ``JobsError`` with `invalid`.
    package init(_ text: Substring, _ kind: Kind) throws(JobsError) {
        let text = text == "?" && (kind == .day || kind == .weekday) ? "*" : text
        isStar = text.hasPrefix("*")
        let parts = text.split(separator: ",", omittingEmptySubsequences: false)
        isAny = parts.contains("*")
        for part in parts {
            if let day = MovingDay(part, kind) {
                movingDays.insert(day)
                continue
            }
            let (range, step) = try Self.parse(part, kind)
            let first = kind.range.lowerBound
            for number in stride(from: range.lowerBound, through: range.upperBound, by: step) {
                bits |= 1 << UInt64(first + (number - first) % kind.period)
            }
        }
    }

    package func allows(_ number: Int64) -> Bool { bits >> UInt64(number) & 1 == 1 }

    /// For the two day fields.
    package func allows(_ number: Int64, on date: CivilDate) -> Bool {
        allows(number) || movingDays.contains { $0.falls(on: date) }
    }

    /// The first allowed number that is not less than `number`.
    package func first(from number: Int64) -> Int64? {
        guard number < 64 else { return nil }
        let rest = bits >> UInt64(number)
        return rest == 0 ? nil : number + Int64(rest.trailingZeroBitCount)
    }

    /// Reads `*`, `5`, `1-5` or `mon-fri`, each optionally with `/step`. As in Vixie's cron, `5/15` means from 5 to the
    /// end. A range such as `22-2` or `fri-mon` ends in the next period.
    private static func parse(_ part: Substring, _ kind: Kind) throws(JobsError) -> (ClosedRange<Int>, Int) {
        let halves = part.split(separator: "/", omittingEmptySubsequences: false)
        var step = 1
        if halves.count == 2 {
            guard let given = Int(halves[1]), (1...kind.period).contains(given) else {
                throw refusal(part, kind)
            }
            step = given
        }
        guard (1...2).contains(halves.count) else { throw refusal(part, kind) }
        if halves[0] == "*" {
            let all = kind == .weekday ? 0...6 : kind.range
            return (all, step)
        }
        let ends = halves[0].split(separator: "-", omittingEmptySubsequences: false)
        guard (1...2).contains(ends.count), let low = number(ends[0], kind) else { throw refusal(part, kind) }
        if ends.count == 1 { return (low...(halves.count == 2 ? kind.range.upperBound : low), step) }
        let isLastDay = kind == .day && ends[1].lowercased() == "l"
        guard let high = isLastDay ? 31 : number(ends[1], kind) else { throw refusal(part, kind) }
        return (low...(high < low ? high + kind.period : high), step)
    }

    static func number(_ text: Substring, _ kind: Kind) -> Int? {
        if let index = kind.names.firstIndex(of: text.lowercased()), !text.isEmpty { return index }
        guard text.count <= 2, text.allSatisfy(\.isASCII), text.first != "+", text.first != "-",
            let number = Int(text), kind.range.contains(number)
        else { return nil }
        return number
    }

    private static func refusal(_ part: Substring, _ kind: Kind) -> JobsError {
        let range = kind.range
        let article: String = kind == .hour ? "an" : "a"
        let names = kind.names.isEmpty ? "" : " or names such as \(kind.names[1])"
        return JobsError(
            .invalid,
            "\"\(part.prefix(40))\" is not \(article) \(kind.rawValue) of a crontab line: use \(range.lowerBound) to "
                + "\(range.upperBound)\(names), lists a,b, ranges a-b and steps up to */\(kind.period); for other "
                + "intervals write @every, as in @every 90m")
    }
}
