package import HoldfastRuntime
import HoldfastValues

extension WallTime {
    /// Reads a time of RFC 3339. It also takes a day, a time without seconds, and one without an offset, as UTC.
    package init?(rfc3339 text: String) {
        // A plus sign in a query arrives as a space.
        let form = /(\d{4}-\d\d-\d\d)(?:[Tt ](\d\d:\d\d)(:\d\d(?:\.\d{1,9})?)?(?:[Zz]|([-+ ])(\d\d):?(\d\d))?)?/
        guard let (_, day, time, seconds, sign, hours, minutes) = text.wholeMatch(of: form)?.output,
            let local = RQTime.parse("\(day)T\(time ?? "00:00")\(seconds ?? ":00")Z")
        else { return nil }
        let offset: Int64 = (Int64(hours ?? "") ?? 0) * 60 + (Int64(minutes ?? "") ?? 0)
        self.init(microseconds: local.microseconds - (sign == "-" ? -offset : offset) * 60_000_000)
    }
}
