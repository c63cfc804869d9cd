public import HoldfastLocks

extension FencedResource {
    /// Raises the fence to a reader's token and reads the value. From then on, writes that earlier writers still send
    /// are refused. Call this first; afterwards ``read(_:)-(ReadToken)`` reads again.
    /// - Throws: ``ResourceError/stale(resource:token:fence:)`` when a later writer has used the resource: the reader's
    ///   lease ended unnoticed.
    public func raise(to token: ReadToken) async throws(ResourceError) -> [UInt8]? {
        try await raise(to: FencingToken(rawValue: token.rawValue))
    }

    /// Reads the value for a reader that has raised the fence.
    /// - Throws: as ``raise(to:)-(ReadToken)``.
    public func read(_ token: ReadToken) async throws(ResourceError) -> [UInt8]? {
        try await read(FencingToken(rawValue: token.rawValue))
    }
}
