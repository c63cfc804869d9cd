import HoldfastJSON

/// Writes texts, whole numbers and truth values as JSON, with exactly the same bytes as ``JSONEncoder/rq``.
///
/// Most arguments of jobs are of these types. The encoder creates several objects for each value, which took half of a
/// producer's time for one of many jobs.
enum JSONScalar {
    /// - Returns: false for other values. Then nothing is appended.
    static func append(_ value: any Encodable, to json: inout [UInt8]) -> Bool {
        switch value {
        case let text as String: JSONValue.write(text, to: &json, hasAllShortEscapes: true)
        case let number as Int: json += String(number).utf8
        case let number as Int64: json += String(number).utf8
        case let flag as Bool: json += (flag ? "true" : "false").utf8
        default: return false
        }
        return true
    }
}
