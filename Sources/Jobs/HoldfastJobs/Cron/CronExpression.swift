import HoldfastRuntime

/// The five fields of a crontab line: minute, hour, day of the month, month, day of the week.
///
/// Also accepts `@yearly`, `@annually`, `@monthly`, `@weekly`, `@daily`, `@midnight` and `@hourly`. If both day fields
/// restrict the days, one match is enough: `0 0 */2 * 1` is due on every odd day and on every Monday. RQ (croniter)
/// reads it the same way. Cron itself is due on odd Mondays only, because it takes `*/2` for a star.
///
/// The day fields also take croniter's `?`, `L`, `15W`, `fri#2` and `L5`. With one of the last three, both must match.
package struct CronExpression: Sendable, Hashable, CustomStringConvertible {
    package let description: String
    let minute: CronField
    let hour: CronField
    let day: CronField
    let month: CronField
    let weekday: CronField

    private static let nicknames = [
        "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *", "@monthly": "0 0 1 * *", "@weekly": "0 0 * * 0",
        "@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@hourly": "0 * * * *",
    ]
    /// A line without a match within this many years is refused. A February with five Mondays can take 40 years.
    static let horizonYears: Int64 = 41

    /// - Throws: ``JobsError`` with `invalid`, also for dates that do not exist, such as 30 February.
    package init(_ text: String) throws(JobsError) {
        let line = Self.nicknames[text.lowercased()] ?? text
        let fields = line.split(whereSeparator: { $0 == " " || $0 == "\t" })
        guard fields.count == 5, text.utf8.count <= 1024 else {
            throw JobsError(
                .invalid,
                "\"\(text.prefix(80))\" is not a crontab line: use five fields (minute hour day month weekday) or "
                    + Self.nicknames.keys.sorted().joined(separator: ", "))
        }
        description = text
        minute = try CronField(fields[0], .minute)
        hour = try CronField(fields[1], .hour)
        day = try CronField(fields[2], .day)
        month = try CronField(fields[3], .month)
        weekday = try CronField(fields[4], .weekday)
        if firstMatch(from: 0) == nil {
            throw JobsError(.invalid, "\"\(text.prefix(80))\" names a date that does not exist")
        }
    }

    /// Whether the line means an interval ("every 15 minutes") and not a time of day. Such lines follow the clock when
    /// the offset of the time zone changes.
    var isWildcard: Bool { minute.isStar || hour.isStar }

    /// The first matching minute from `start` on; nil if there is none within ``horizonYears``. Both count minutes of a
    /// local calendar since 1970.
    func firstMatch(from start: Int64) -> Int64? {
        var (dayNumber, minuteOfDay) = start.quotientAndRemainderFlooring(by: 1440)
        let last = CivilDate(day: dayNumber).year + Self.horizonYears
        while true {
            let date = CivilDate(day: dayNumber)
            if date.year > last { return nil }
            guard month.allows(date.month) else {
                (dayNumber, minuteOfDay) = (date.firstOfNextMonth.dayNumber, 0)
                continue
            }
            if matches(date), let found = firstMinute(from: minuteOfDay) { return dayNumber * 1440 + found }
            (dayNumber, minuteOfDay) = (dayNumber + 1, 0)
        }
    }

    private func matches(_ date: CivilDate) -> Bool {
        let (byDay, byWeekday) = (day.allows(date.day, on: date), weekday.allows(date.weekday, on: date))
        let needsBoth = [day, weekday].contains { $0.isAny || $0.movingDays.contains { $0 != .last } }
        return needsBoth ? byDay && byWeekday : byDay || byWeekday
    }

    private func firstMinute(from start: Int64) -> Int64? {
        var (hourOfDay, minuteOfHour) = (start / 60, start % 60)
        while let nextHour = hour.first(from: hourOfDay) {
            if nextHour > hourOfDay { minuteOfHour = 0 }
            if let found = minute.first(from: minuteOfHour) { return nextHour * 60 + found }
            (hourOfDay, minuteOfHour) = (nextHour + 1, 0)
        }
        return nil
    }
}
