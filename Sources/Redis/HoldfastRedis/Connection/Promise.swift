import HoldfastRuntime

/// The result of an operation of the client, which arrives once.
typealias Promise<Success: Sendable> = OneShot<Result<Success, RedisError>>

extension OneShot {
    /// Waits for the result. A cancelled caller stops waiting at once with `onCancel`; the operation goes on, and its
    /// late result is dropped.
    func wait<Success>(onCancel: RedisError) async throws(RedisError) -> Success
    where Value == Result<Success, RedisError> {
        try await value { resolve(.failure(onCancel)) }.get()
    }
}

extension OneShot<Result<Void, RedisError>> {
    func resolveVoid() { resolve(.success(())) }
}
