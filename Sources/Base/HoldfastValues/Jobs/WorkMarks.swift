/// Names the list on the lock nodes that has the marks of one job or task of a run's call.
package struct WorkMarks: Sendable, Hashable {
    package let name: String
    package let seconds: Int64

    package init(_ name: String, lifetime: Duration) { (self.name, seconds) = (name, lifetime.components.seconds + 1) }

    /// Reads ``field``.
    package init?(field: String) {
        let parts: [Substring] = field.split(separator: " ", maxSplits: 1)
        guard parts.count == 2, let seconds = Int64(parts[0]), (1...1 << 32).contains(seconds) else { return nil }
        (name, self.seconds) = (String(parts[1]), seconds)
    }

    package var field: String { "\(seconds) \(name)" }
}
