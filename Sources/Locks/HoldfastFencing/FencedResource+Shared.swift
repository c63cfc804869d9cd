public import HoldfastLocks

extension FencedResource {
    /// Raises the fence to a reader's token and reads the value. From then on, writes that earlier writers still send
    /// are refused. Call this first; afterwards ``read(_:)-(ReadToken)`` reads again.
    /// - Throws: ``ResourceError/stale(resource:token:fence:)`` when a later writer has used the resource: the reader's
    ///   lease ended unnoticed.
    public func raise(to token: ReadToken) async throws(ResourceError) -> [UInt8]? {
        do { return try await raise(to: FencingToken(rawValue: token.rawValue)) } catch {
            return try await read(token, despite: error)
        }
    }

    /// Reads the value for a reader that has raised the fence.
    /// - Throws: as ``raise(to:)-(ReadToken)``.
    public func read(_ token: ReadToken) async throws(ResourceError) -> [UInt8]? {
        do { return try await read(FencingToken(rawValue: token.rawValue)) } catch {
            return try await read(token, despite: error)
        }
    }

    /// Reads behind a fence that another reader has raised. The fence does not tell whether a writer came between the
    /// two readers, so the lock nodes are asked after the read.
    private func read(_ token: ReadToken, despite refusal: ResourceError) async throws(ResourceError) -> [UInt8]? {
        var refusal = refusal
        var tried = token.rawValue
        while case .stale(_, _, let fence) = refusal, !fence.rawValue.isMultiple(of: 2), fence.rawValue > tried {
            tried = fence.rawValue
            do throws(ResourceError) {
                let value = try await read(fence)
                if await token.hasNoLaterWriter() { return value }
            } catch { refusal = error }
        }
        guard case .stale(let resource, _, let fence) = refusal else { throw refusal }
        throw .stale(resource: resource, token: FencingToken(rawValue: token.rawValue), fence: fence)
    }
}
