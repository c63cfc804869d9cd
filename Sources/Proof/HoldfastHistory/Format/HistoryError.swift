/// A history cannot be written, read or trusted. The description is one sentence.
public struct HistoryError: Error, Sendable, Hashable, CustomStringConvertible {
    public var description: String

    public init(_ description: String) { self.description = description }
}
