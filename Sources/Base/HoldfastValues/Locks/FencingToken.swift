/// A number that grows each time a lock is acquired. A resource that remembers the largest token it has seen can refuse
/// writes of an earlier holder whose lease ended unnoticed (Kleppmann, *How to do distributed locking*, 2016).
///
/// A majority of nodes issues it. Two acquisitions of the same name never get the same token, and an acquisition that
/// begins after another one returned gets a larger token. It stays below 2^53, which Lua and JSON represent exactly.
public struct FencingToken: Sendable, Hashable, Comparable, Codable, RawRepresentable {
    public static let maximum = FencingToken(rawValue: 1 << 53 - 1)

    public let rawValue: Int64

    public init(rawValue: Int64) { self.rawValue = rawValue }

    /// The token of the next writer, if nobody else takes one in between: writers have even tokens.
    package var next: FencingToken { FencingToken(rawValue: rawValue + 2) }

    public init(from decoder: any Decoder) throws {
        rawValue = try decoder.singleValueContainer().decode(Int64.self)
    }

    public func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(rawValue)
    }

    public static func < (left: FencingToken, right: FencingToken) -> Bool { left.rawValue < right.rawValue }
}

extension FencingToken: CustomStringConvertible {
    public var description: String { String(rawValue) }
}
