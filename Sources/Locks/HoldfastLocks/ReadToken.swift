/// The token of a reader, who holds a shared lock. It is larger than the token of every earlier writer, and smaller
/// than the next writer's. Readers with no writer between them may have the same token.
///
/// A reader raises the fence of a resource with it before reading. From then on the resource refuses writes that an
/// earlier writer still sends, so the data do not change while the reader holds the lock. If a later writer has raised
/// the fence already, the resource refuses the reader, whose lock has then ended. After failed attempts the nodes'
/// counters may differ, and later readers may get a larger token without a writer in between. Earlier readers are
/// refused then, too, and have to acquire the lock again.
///
/// It is a type of its own because a reader must not write: no resource accepts it for a write.
public struct ReadToken: Sendable, Hashable, Comparable, RawRepresentable {
    public let rawValue: Int64

    public init(rawValue: Int64) { self.rawValue = rawValue }

    public static func < (left: ReadToken, right: ReadToken) -> Bool { left.rawValue < right.rawValue }
}

extension ReadToken: CustomStringConvertible {
    public var description: String { String(rawValue) }
}
