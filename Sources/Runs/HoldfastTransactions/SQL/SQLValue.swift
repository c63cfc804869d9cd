public import Foundation
public import HoldfastAgents

/// A value that can be a parameter of a statement.
public protocol SQLValue {
    /// The value in PostgreSQL's text format, or nil for NULL.
    var sqlText: String? { get }
}

extension SQLValue where Self: LosslessStringConvertible {
    public var sqlText: String? { description }
}

extension SQLValue where Self: RawRepresentable, RawValue: SQLValue {
    public var sqlText: String? { rawValue.sqlText }
}

extension String: SQLValue {}
extension Bool: SQLValue {}
extension Int: SQLValue {}
extension Int32: SQLValue {}
extension Int64: SQLValue {}
extension Double: SQLValue {}

extension Decimal: SQLValue {
    public var sqlText: String? { description }
}

extension UUID: SQLValue {
    public var sqlText: String? { uuidString }
}

extension Date: SQLValue {
    public var sqlText: String? {
        // Foundation's formats end at milliseconds, and PostgreSQL keeps microseconds.
        let microseconds: Double = (timeIntervalSince1970 * 1e6).rounded()
        let seconds: Double = (microseconds / 1e6).rounded(.down)
        let fraction: String.SubSequence = String(Int(microseconds - seconds * 1e6) + 1_000_000).dropFirst()
        return "\(Date(timeIntervalSince1970: seconds).ISO8601Format().dropLast()).\(fraction)Z"
    }
}

/// For a column of the type `bytea`.
extension Data: SQLValue {
    public var sqlText: String? {
        let digits = Array("0123456789abcdef".utf8)
        return "\\x" + String(decoding: flatMap { [digits[Int($0 >> 4)], digits[Int($0 & 15)]] }, as: UTF8.self)
    }
}

/// For a column of the type `json` or `jsonb`.
extension JSONValue: SQLValue {
    public var sqlText: String? { text }
}

extension Optional: SQLValue where Wrapped: SQLValue {
    public var sqlText: String? { self?.sqlText }
}

/// An array of one dimension, as in `WHERE id = ANY(\(ids))`.
extension Array: SQLValue where Element: SQLValue {
    public var sqlText: String? {
        let elements: [String] = map { element in
            guard let text = element.sqlText else { return "NULL" }
            // A quote with a combining mark is another character, but still a quote to the server.
            let escaped: [UInt8] = text.utf8.flatMap { "\"\\".utf8.contains($0) ? [UInt8(ascii: "\\"), $0] : [$0] }
            return "\"\(String(decoding: escaped, as: UTF8.self))\""
        }
        return "{\(elements.joined(separator: ","))}"
    }
}
