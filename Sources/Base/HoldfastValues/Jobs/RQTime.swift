package import HoldfastRuntime

/// RQ's text form of a time: UTC, as in `2026-11-23T13:36:06.123456Z`. Readers also accept it without the fraction.
package enum RQTime {
    package static func format(_ time: WallTime) -> String {
        let (seconds, fraction) = time.microseconds.quotientAndRemainderFlooring(by: 1_000_000)
        let (days, rest) = seconds.quotientAndRemainderFlooring(by: 86_400)
        let date = CivilDate(day: days)
        var text: [UInt8] = []
        text.reserveCapacity(27)
        append(date.year, 4, "-", to: &text)
        append(date.month, 2, "-", to: &text)
        append(date.day, 2, "T", to: &text)
        append(rest / 3600, 2, ":", to: &text)
        append(rest / 60 % 60, 2, ":", to: &text)
        append(rest % 60, 2, ".", to: &text)
        append(fraction, 6, "Z", to: &text)
        return String(decoding: text, as: UTF8.self)
    }

    /// Unix seconds with their fraction, such as `1795397674.358344`, as in executions and results.
    package static func seconds(_ time: WallTime) -> String {
        let (seconds, fraction) = time.microseconds.quotientAndRemainderFlooring(by: 1_000_000)
        var text = Array("\(seconds).".utf8)
        append(fraction, 6, nil, to: &text)
        return String(decoding: text, as: UTF8.self)
    }

    /// Reads Unix seconds with their fraction; nil for anything else.
    package static func parseSeconds(_ text: String) -> WallTime? {
        let halves = text.split(separator: ".", maxSplits: 1)
        guard halves.count == 2, halves[1].utf8.count == 6, let seconds = Int64(halves[0]),
            let fraction = Int64(halves[1]), seconds.magnitude < UInt64(Int64.max / 1_000_000)
        else { return nil }
        return WallTime(microseconds: seconds * 1_000_000 + fraction)
    }

    /// Nil for an empty text (no time), and for anything that is not a time.
    package static func parse(_ text: String) -> WallTime? {
        var text = text
        return text.withUTF8 { bytes in
            var rest = bytes[...]
            guard let year = number(&rest, before: "-"), let month = number(&rest, before: "-"),
                let day = number(&rest, before: "T"), let hour = number(&rest, before: ":"),
                let minute = number(&rest, before: ":"), (1...9999).contains(year), (1...12).contains(month),
                (1...31).contains(day), hour < 24, minute < 60
            else { return nil }
            let hasFraction = rest.contains(UInt8(ascii: "."))
            guard let second = number(&rest, before: hasFraction ? "." : "Z") else { return nil }
            var fraction: Int64 = 0
            if hasFraction {
                var digits = rest.count - 1
                guard let number = number(&rest, before: "Z") else { return nil }
                fraction = number
                // Converts any number of digits to microseconds.
                while digits > 6 { (fraction, digits) = ((fraction + 5) / 10, digits - 1) }
                while digits < 6 { (fraction, digits) = (fraction * 10, digits + 1) }
            }
            guard second < 61, rest.isEmpty else { return nil }
            let days = CivilDate(year: year, month: month, day: day).dayNumber
            return WallTime(microseconds: (days * 86_400 + hour * 3600 + minute * 60 + second) * 1_000_000 + fraction)
        }
    }

    /// Reads 1 to 18 digits and the character after them.
    private static func number(
        _ rest: inout Slice<UnsafeBufferPointer<UInt8>>, before end: Unicode.Scalar
    ) -> Int64? {
        var number: Int64 = 0
        for (count, byte) in rest.enumerated() {
            if byte == UInt8(ascii: end), count > 0 {
                rest = rest.dropFirst(count + 1)
                return number
            }
            guard count < 18, (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) else { return nil }
            number = number * 10 + Int64(byte - UInt8(ascii: "0"))
        }
        return nil
    }

    /// Appends a number with at least `width` digits, and the sign behind it.
    private static func append(_ number: Int64, _ width: Int, _ sign: Unicode.Scalar?, to text: inout [UInt8]) {
        let digits = String(number).utf8
        for _ in 0..<max(0, width - digits.count) { text.append(UInt8(ascii: "0")) }
        text += digits
        if let sign { text.append(UInt8(ascii: sign)) }
    }
}

extension Duration {
    /// Whole seconds, rounded up. RQ stores no fractions.
    package var secondsRoundedUp: Int64 {
        let (seconds, attoseconds) = components
        return attoseconds > 0 ? seconds + 1 : seconds
    }
}
