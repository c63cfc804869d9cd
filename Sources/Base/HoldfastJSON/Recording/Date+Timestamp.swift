import FoundationEssentials
import HoldfastRuntime

extension Date {
    /// Reads a time with its zone, as Python and PostgreSQL write it: `2027-01-15 09:00:00.25+01`.
    ///
    /// Foundation's parsers change to the Julian calendar before 1582, and need one format for each spelling.
    init?(timestamp text: String) {
        let bytes = Array(text.utf8)
        guard bytes.count > 19, "T ".utf8.contains(bytes[10]),
            let zone = bytes[19...].firstIndex(where: "Z+-".utf8.contains),
            let days = Self.days(bytes[..<10]), let time = Self.seconds(bytes[11..<19]),
            zone == 19 || bytes[19] == UInt8(ascii: "."),
            let fraction = Double("0" + String(decoding: bytes[19..<zone], as: UTF8.self)), fraction < 1,
            let offset = bytes[zone...].elementsEqual("Z".utf8) ? 0 : Self.seconds(bytes[(zone + 1)...])
        else { return nil }
        let whole = days * 86_400 + time + (bytes[zone] == UInt8(ascii: "-") ? offset : -offset)
        self.init(timeIntervalSince1970: Double(whole) + fraction)
    }

    private static func numbers(_ bytes: ArraySlice<UInt8>, between separator: Unicode.Scalar) -> [Int] {
        bytes.split(separator: UInt8(ascii: separator), omittingEmptySubsequences: false).map {
            Int(String(decoding: $0, as: UTF8.self)) ?? -1
        }
    }

    /// Reads hours, which minutes and seconds may follow.
    private static func seconds(_ bytes: ArraySlice<UInt8>) -> Int? {
        let parts = numbers(bytes, between: ":")
        guard parts.count <= 3, parts[0] < 24, parts.allSatisfy((0..<60).contains) else { return nil }
        return zip(parts, [3600, 60, 1]).map(*).reduce(0, +)
    }

    /// The days from 1970 to a date of the Gregorian calendar.
    private static func days(_ bytes: ArraySlice<UInt8>) -> Int? {
        let parts = numbers(bytes, between: "-")
        guard parts.count == 3, parts[0] > 0 else { return nil }
        let date = CivilDate(year: Int64(parts[0]), month: Int64(parts[1]), day: Int64(parts[2]))
        return date.exists ? Int(date.dayNumber) : nil
    }
}
