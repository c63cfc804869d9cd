package import HoldfastRuntime
import HoldfastValues

extension WallTime {
    /// Reads a time of RFC 3339, also without its seconds, and as `date` and PostgreSQL print it.
    ///
    /// Foundation's parser takes 30 February for 2 March, and ignores text behind the date.
    /// - Parameter needsOffset: If false, a day and a time without an offset are read as UTC.
    package init?(rfc3339 text: String, needsOffset: Bool = false) {
        // A plus sign in a query arrives as a space.
        let form =
            /(\d{4}-\d\d-\d\d)(?:[Tt ](\d\d:\d\d)(:\d\d(?:[.,]\d{1,18})?)? ?([Zz]|UTC|([-+ ])(\d\d)(?::?(\d\d))?)?)?/
        guard let (_, day, time, seconds, zone, sign, hours, minutes) = text.wholeMatch(of: form)?.output,
            zone != nil || !needsOffset, RQTime.parse("\(day)T00:00:00Z").map(RQTime.format)?.prefix(10) == day,
            let local = RQTime.parse("\(day)T\(time ?? "00:00")\(seconds?.replacing(",", with: ".") ?? ":00")Z"),
            let hours = Int64(hours ?? "0"), hours < 24, let minutes = Int64(minutes ?? "0"), minutes < 60
        else { return nil }
        let offset = hours * 60 + minutes
        self.init(microseconds: local.microseconds - (sign == "-" ? -offset : offset) * 60_000_000)
    }
}
