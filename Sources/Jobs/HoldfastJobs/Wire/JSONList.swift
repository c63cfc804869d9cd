import HoldfastJSON

/// The lists in the fields of RQ's records. They are JSON arrays, whichever serializer RQ uses.
enum JSONList {
    /// Empty if `json` is not an array.
    static func texts(_ json: String) -> [String] { elements(json).compactMap(\.string) }

    /// Whole numbers, rounded. Empty if `json` is not an array.
    static func integers(_ json: String) -> [Int] {
        elements(json).compactMap { Double($0.text).flatMap { Int(exactly: $0.rounded()) } }
    }

    static func write(_ numbers: [Int64]) -> String { "[\(numbers.map(String.init).joined(separator: ", "))]" }

    /// - Precondition: the texts need no escapes. Ids never do.
    static func write(plain texts: [String]) -> String {
        "[\(texts.map { "\"\($0)\"" }.joined(separator: ", "))]"
    }

    private static func elements(_ json: String) -> [JSONValue] {
        json.isEmpty ? [] : (try? JSONValue(text: json))?.array ?? []
    }
}
