public import HoldfastRuntime

/// Something that agents remember beyond a conversation.
public struct Fact: Sendable, Hashable {
    /// Unique in its namespace.
    public var name: String
    public var text: String
    /// Changes with each update. Pass it on with the next one, which is refused if somebody else came first.
    public var revision: Int64
    public var written: WallTime
    /// When the fact is forgotten; nil for never.
    public var expires: WallTime?

    /// The text whose vector stands for the fact.
    var embeddedText: String { "\(name)\n\(text)" }
}
