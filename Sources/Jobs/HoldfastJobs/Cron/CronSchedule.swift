import Foundation
public import HoldfastRuntime

/// When a cron entry is due.
///
/// A crontab line is read in a time zone, by the rules of Debian's cron. When clocks are put forward, a time of day
/// that does not exist is due once, at the moment of the change. When they are put back, a time of day that comes twice
/// is due only the first time.
///
/// A line whose minute or hour begins with a star means an interval. It follows the clock: skipped times are not made
/// up for, and in a repeated hour it is due both times.
public struct CronSchedule: Sendable, Hashable, CustomStringConvertible {
    private enum Rule: Sendable, Hashable {
        case line(CronExpression)
        case every(seconds: Int64)
    }

    private let rule: Rule
    private let timeZone: TimeZone
    /// Nil if the machine has no `tzdata`. Then the rules are those of `timeZone`.
    private let zoneRules: ZoneRules?

    /// The name of the time zone, such as `Europe/Vienna`.
    public var zone: String { timeZone.identifier }

    /// - Parameters:
    ///   - text: A crontab line of five fields, a name such as `@daily`, or `@every` and an interval of whole seconds,
    ///     such as `@every 1h30m`. That is due whenever the Unix time is a multiple of the interval.
    ///   - zone: The name of a time zone, such as `Europe/Vienna`.
    /// - Throws: ``JobsError`` with `invalid`. An abbreviation such as `BST` is refused, because it can mean several
    ///   zones, and `EST` has no summer time.
    public init(_ text: String, zone: String = "UTC") throws(JobsError) {
        guard !Self.isAbbreviation(zone) else {
            throw JobsError(
                .invalid,
                "\"\(zone)\" can mean several time zones: use a name such as Europe/London or America/New_York")
        }
        try self.init(text, storedZone: zone)
    }

    /// These are names, and say whether there is summer time.
    private static let unambiguous: Set<String> = ["UTC", "GMT", "UCT", "CET", "EET", "MET", "WET"]

    private static func isAbbreviation(_ zone: String) -> Bool {
        (3...4).contains(zone.utf8.count) && zone.uppercased().last == "T"
            && zone.allSatisfy { $0.isASCII && $0.isLetter }
            && !unambiguous.contains(zone.uppercased())
    }

    /// - Parameter zone: Entries that are stored already may have any zone that Foundation knows.
    init(_ text: String, storedZone zone: String) throws(JobsError) {
        guard let timeZone = TimeZone(identifier: zone) else {
            throw JobsError(
                .invalid, "\"\(zone.prefix(80))\" is not a time zone: use a name such as Europe/Vienna or UTC")
        }
        self.timeZone = timeZone
        zoneRules = zone == "UTC" ? nil : ZoneRules(named: timeZone.identifier)
        if text.lowercased().hasPrefix("@every") {
            rule = .every(seconds: try Self.interval(text))
        } else {
            rule = .line(try CronExpression(text))
        }
    }

    /// Due whenever the Unix time is a multiple of `interval`, in whole seconds (rounded up) from 1 s to 366 days.
    /// - Throws: ``JobsError`` with `invalid`.
    public static func every(_ interval: Duration) throws(JobsError) -> CronSchedule {
        try CronSchedule("@every \(interval.secondsRoundedUp)s")
    }

    public var description: String {
        switch rule {
        case .line(let line): line.description
        case .every(let seconds): "@every \(seconds)s"
        }
    }

    /// The first due time after `time`; nil if there is none within `CronExpression.horizonYears`.
    public func next(after time: WallTime) -> WallTime? {
        let second = time.microseconds.quotientAndRemainderFlooring(by: 1_000_000).0
        switch rule {
        case .every(let seconds):
            let turn = second.quotientAndRemainderFlooring(by: seconds).0 + 1
            return WallTime(microseconds: turn * seconds * 1_000_000)
        case .line(let line):
            let minute = second.quotientAndRemainderFlooring(by: 60).0
            return next(line, from: minute + 1).map { WallTime(microseconds: $0 * 60_000_000) }
        }
    }

    /// The right time for one that was computed before the rules of the zone changed, if that is up to an hour later.
    /// Otherwise the job would run at both times. Nil if the schedule has a time in the hour up to `due`.
    func postponed(_ due: WallTime) -> WallTime? {
        let hour: Int64 = 3_600_000_000
        guard let right = next(after: WallTime(microseconds: due.microseconds - hour - 1)), right > due else {
            return nil
        }
        return right.microseconds - due.microseconds <= hour ? right : nil
    }

    private static func interval(_ text: String) throws(JobsError) -> Int64 {
        guard text.last(where: { !$0.isWhitespace })?.isLetter == true,
            let (seconds, fraction) = Duration(written: String(text.dropFirst("@every".count)))?.components,
            fraction == 0, (1...366 * 86_400).contains(seconds)
        else {
            throw JobsError(
                .invalid, "\"\(text.prefix(80))\" is not an interval: use @every and 1s to 366d, such as @every 15m")
        }
        return seconds
    }
}

// ---- Crontab lines in a time zone; all times in minutes since 1970

extension CronSchedule {
    private func next(_ line: CronExpression, from start: Int64) -> Int64? {
        var from = start
        let horizon = start + CronExpression.horizonYears * 366 * 1440
        while from < horizon {
            let offset = offset(at: from)
            // A time that a change skips is due at the moment of the change.
            let before = self.offset(at: from - 1)
            if !line.isWildcard, before < offset, let skipped = line.firstMatch(from: from + before),
                skipped < from + offset
            {
                return from
            }
            let change = nextChange(after: from) ?? horizon
            // Until the next change of the offset, local time advances evenly.
            var local = from + offset
            while let found = line.firstMatch(from: local), found < change + offset {
                let minute = found - offset
                if line.isWildcard || !isRepetition(minute) { return minute }
                local = found + 1
            }
            from = change
        }
        return nil
    }

    private func offset(at minute: Int64) -> Int64 {
        let seconds: Int64 =
            zoneRules?.offset(at: minute * 60) ?? Int64(timeZone.secondsFromGMT(for: Self.date(minute)))
        return seconds.quotientAndRemainderFlooring(by: 60).0
    }

    private func nextChange(after minute: Int64) -> Int64? {
        if let zoneRules {
            return zoneRules.nextChange(after: minute * 60).map { ($0 + 59).quotientAndRemainderFlooring(by: 60).0 }
        }
        guard let date = timeZone.nextDaylightSavingTimeTransition(after: Self.date(minute)) else { return nil }
        let change = Int64((date.timeIntervalSince1970 / 60).rounded(.up))
        return change > minute ? change : nil
    }

    /// Whether the local time of `minute` occurs for the second time, because clocks were put back within the last day.
    private func isRepetition(_ minute: Int64) -> Bool {
        let (now, before) = (offset(at: minute), offset(at: minute - 1440))
        guard before > now else { return false }
        let earlier = minute + now - before
        return offset(at: earlier) == before
    }

    private static func date(_ minute: Int64) -> Date { Date(timeIntervalSince1970: Double(minute) * 60) }
}
