package import HoldfastLocks
import Synchronization

extension LockCluster {
    /// Holds locks around an attempt of a call.
    /// - Throws: What `body` throws; `ToolWait` if others hold the locks, so that the run waits without a worker.
    ///   The next attempt of the call gets its place in the line back.
    package func withLocks(
        _ names: [String], for context: ToolContext, timeLimit: Duration,
        _ body: @escaping @Sendable (Lease?) async throws -> JSONValue
    ) async throws -> JSONValue {
        let hasBegun: Atomic<Bool> = Atomic(false)
        do {
            let locks: [LockName] = try names.map { name throws in try LockName(name) }
            return try await withLocks(locks, as: context.idempotencyKey, wait: .upTo(timeLimit / 4)) { lease in
                hasBegun.store(true, ordering: .sequentiallyConsistent)
                return try await body(lease)
            }
        } catch let error as LockError {
            if hasBegun.load(ordering: .sequentiallyConsistent) { throw ToolError.outcomeUnknown(error.sentence) }
            if case .invalid(let sentence) = error { throw ToolError.refused(sentence) }
            throw Postponement.of(context, after: nil, because: error.sentence, runtime)
        }
    }
}
