/// Reads the properties that a ``Tool`` may declare, and notes one that has a wrong type.
struct Declarations {
    private(set) var mistake: String?

    /// - Returns: nil if the property is nil, or has another type.
    mutating func value<Value>(_ declared: some Any, _ name: String) -> Value? {
        if let value = declared as? Value? { return value }
        mistake = mistake ?? "its \(name) is a \(type(of: declared)), and would be ignored: make it a \(Value.self)"
        return nil
    }
}
