extension Duration {
    /// Reads a duration as people write it: `15` (seconds), `0.5s`, `250ms`, `5min`, `1h30m`, `2 days`.
    ///
    /// Nil if the text is no duration, or one of more than 30 years. `6M` is none: systemd and Grafana read it as
    /// months.
    package init?(written text: String) {
        if text.drop(while: { !$0.isLetter }).prefix(while: \.isLetter) == "M" { return nil }
        var rest = text.drop(while: \.isWhitespace).lowercased()[...]
        while rest.last?.isWhitespace == true { rest.removeLast() }
        if let seconds = Double(rest) {
            self.init(wholeSeconds: seconds)
            return
        }
        var seconds = 0.0
        repeat {
            let number = rest.prefix { "0123456789.".contains($0) }
            rest = rest[number.endIndex...].drop(while: \.isWhitespace)
            let name = rest.prefix(while: \.isLetter)
            rest = rest[name.endIndex...].drop(while: \.isWhitespace)
            guard let number = Double(number), let unit = Self.unit(name) else { return nil }
            seconds += number * unit
        } while !rest.isEmpty
        self.init(wholeSeconds: seconds)
    }

    /// Rounds to nanoseconds: 0.3 has no exact binary fraction.
    private init?(wholeSeconds seconds: Double) {
        guard (0...1e9).contains(seconds) else { return nil }
        self = .nanoseconds(Int64((seconds * 1e9).rounded()))
    }

    private static func unit(_ name: Substring) -> Double? {
        switch name {
        case "ms", "msec", "millisecond", "milliseconds": 0.001
        case "s", "sec", "secs", "second", "seconds": 1
        case "m", "min", "mins", "minute", "minutes": 60
        case "h", "hr", "hrs", "hour", "hours": 3600
        case "d", "day", "days": 86_400
        case "w", "week", "weeks": 604_800
        default: nil
        }
    }
}
