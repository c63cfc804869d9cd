public import HoldfastLocks

/// A named value that checks fencing tokens.
///
/// A new lock holder first calls ``raise(to:)-(FencingToken)``, which sets the fence to its token and returns the
/// value. From then on, writes with a lower token are refused, including writes that were already on their way. Without
/// this step, a stale write could arrive between the new holder's read and its first write, and be overwritten unseen.
///
/// All adapters have the same limits: names have 1 to 512 bytes, tokens are 1 to 2^53 - 1, and values have at most 256
/// MiB. Arguments outside these limits cause ``ResourceError/invalid(_:)``. Names and idempotency keys are compared by
/// their UTF-8 bytes. If the caller's task is cancelled, the call ends with ``ResourceError/unavailable(_:)``, but the
/// write may still happen.
///
/// `HoldfastConformance` tests any implementation of this protocol.
public protocol FencedResource: Sendable {
    /// Raises the fence to `token` and reads the value, in one atomic step. Repeating the call is harmless.
    /// - Returns: The value, or nil before the first write.
    /// - Throws: ``ResourceError/stale(resource:token:fence:)`` when a holder with a higher token has used the
    ///   resource.
    func raise(to token: FencingToken) async throws(ResourceError) -> [UInt8]?

    /// Reads the value. Fails if a holder with a higher token has used the resource.
    func read(_ token: FencingToken) async throws(ResourceError) -> [UInt8]?

    /// Writes the value exactly once: the check of the token, the write and the record of `key` are one atomic step.
    ///
    /// Repeating the call with the same key and value writes nothing and returns the first receipt, whatever the token.
    /// A refused write uses up neither the key nor a sequence number.
    /// - Throws: ``ResourceError/stale(resource:token:fence:)``; ``ResourceError/keyReused(key:)`` when `key` was used
    ///   for another value.
    func apply(
        _ value: [UInt8], token: FencingToken, key: IdempotencyKey
    ) async throws(ResourceError) -> WriteReceipt
}

extension FencedResource {
    /// Like the other `apply`, with the idempotency key as text.
    public func apply(
        _ value: [UInt8], token: FencingToken, key: some StringProtocol
    ) async throws(ResourceError) -> WriteReceipt {
        try await apply(value, token: token, key: IdempotencyKey(String(key)))
    }
}

/// The receipt of a write.
public struct WriteReceipt: Sendable, Hashable {
    /// The token of the first call that wrote this value.
    public var token: FencingToken
    /// The number of this write. The writes of a resource are numbered from one.
    public var sequence: Int64
    /// Whether this call repeated an earlier one and wrote nothing.
    public var isReplay: Bool

    public init(token: FencingToken, sequence: Int64, isReplay: Bool) {
        self.token = token
        self.sequence = sequence
        self.isReplay = isReplay
    }
}
