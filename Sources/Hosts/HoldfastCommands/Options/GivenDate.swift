import Foundation

/// A date and time in ISO 8601 with its offset from UTC, such as `2026-12-24T18:00:00Z` or `2026-12-24T18:00+01:00`.
///
/// Foundation's parser takes 30 February for 2 March, and ignores text behind the date.
struct GivenDate {
    let date: Date

    init?(_ text: String) {
        let form =
            /(\d{4})-(\d\d)-(\d\d)[Tt ](\d\d):(\d\d)(?::(\d\d)(?:[.,](\d+))?)? ?(?:[Zz]|UTC|([+-])(\d\d)(?::?(\d\d))?)/
        guard let match = text.wholeMatch(of: form.asciiOnlyDigits())?.output else { return nil }
        func number(_ digits: Substring?) -> Int { digits.flatMap { Int($0) } ?? 0 }
        var calendar = Calendar(identifier: .gregorian)
        calendar.timeZone = .gmt
        let components = DateComponents(
            calendar: calendar, year: number(match.1), month: number(match.2), day: number(match.3),
            hour: number(match.4), minute: number(match.5), second: number(match.6))
        let offset = number(match.9) * 60 + number(match.10)
        guard components.isValidDate, number(match.9) < 24, number(match.10) < 60, let date = components.date else {
            return nil
        }
        let fraction = Double("0.\(match.7 ?? "0")") ?? 0
        self.date = date.addingTimeInterval(Double(match.8 == "-" ? offset : -offset) * 60 + fraction)
    }
}
