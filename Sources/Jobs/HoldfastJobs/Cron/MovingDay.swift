import HoldfastRuntime

/// A day of a crontab line whose date differs from month to month.
package enum MovingDay: Hashable, Sendable {
    /// `L`: the last day of the month.
    case last
    /// `15W`: the day from Monday to Friday that is nearest to the 15th, within its month.
    case workday(near: Int64)
    /// `fri#2`: the second Friday of the month.
    case weekday(Int64, week: Int64)
    /// `L5` or `5L`: the last Friday of the month.
    case lastWeekday(Int64)

    /// Nil if the part of the field is something else.
    init?(_ part: Substring, _ kind: CronField.Kind) {
        let text = part.lowercased()[...]
        func number(beside letter: Character) -> Int64? {
            let rest: Substring = text.first == letter ? text.dropFirst() : text.last == letter ? text.dropLast() : ""
            return CronField.number(rest, kind).map { Int64($0) }
        }
        let halves = text.split(separator: "#", omittingEmptySubsequences: false)
        if kind == .day, text == "l" {
            self = .last
        } else if kind == .day, let day = number(beside: "w") {
            self = .workday(near: day)
        } else if kind == .weekday, let day = number(beside: "l") {
            self = .lastWeekday(day % 7)
        } else if kind == .weekday, halves.count == 2, let day = CronField.number(halves[0], kind),
            let week = Int64(halves[1]), (1...5).contains(week)
        {
            self = .weekday(Int64(day % 7), week: week)
        } else {
            return nil
        }
    }

    func falls(on date: CivilDate) -> Bool {
        let length = CivilDate(day: date.firstOfNextMonth.dayNumber - 1).day
        switch self {
        case .last: return date.day == length
        case .weekday(let day, let week): return date.weekday == day && (date.day + 6) / 7 == week
        case .lastWeekday(let day): return date.weekday == day && date.day + 7 > length
        case .workday(let near):
            let day = min(near, length)
            switch CivilDate(year: date.year, month: date.month, day: day).weekday {
            case 6: return date.day == (day == 1 ? 3 : day - 1)
            case 0: return date.day == (day == length ? day - 2 : day + 1)
            default: return date.day == day
            }
        }
    }
}
