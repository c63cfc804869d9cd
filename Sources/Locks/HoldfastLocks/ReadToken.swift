/// The token of a reader, who holds a shared lock. It is larger than the token of every earlier writer, and smaller
/// than the next writer's. Readers with no writer between them may have the same token.
///
/// A reader raises the fence of a resource with it before reading. From then on the resource refuses writes that an
/// earlier writer still sends, so the data do not change while the reader holds the lock. If a later writer has raised
/// the fence already, the resource refuses the reader, whose lock has then ended. After failed attempts or a node's
/// restart, a later reader may get a larger token without a writer in between. That does not end an earlier reader: the
/// token of a ``SharedLease`` then asks the lock nodes whether a writer has come. One that was made from a number
/// cannot, and is refused.
///
/// It is a type of its own because a reader must not write: no resource accepts it for a write.
public struct ReadToken: Sendable, Hashable, Comparable, RawRepresentable {
    public let rawValue: Int64

    private var lease: Lease?

    public init(rawValue: Int64) { self.rawValue = rawValue }

    init(of lease: Lease) {
        rawValue = lease.token.rawValue
        self.lease = lease
    }

    /// Whether the lock nodes confirm that no later writer had a token when this call began.
    package func hasNoLaterWriter() async -> Bool {
        guard let lease, lease.isValid, let check = lease.readerCheck else { return false }
        return await check.confirms(lease)
    }

    public static func == (left: ReadToken, right: ReadToken) -> Bool { left.rawValue == right.rawValue }

    public func hash(into hasher: inout Hasher) { hasher.combine(rawValue) }

    public static func < (left: ReadToken, right: ReadToken) -> Bool { left.rawValue < right.rawValue }
}

extension ReadToken: CustomStringConvertible {
    public var description: String { String(rawValue) }
}
