import HoldfastJobs
import HoldfastLocks
import HoldfastRedis
import HoldfastRuntime

extension RunStore {
    /// Waits until the lease of a run's dead worker would have ended. A look-up or an undo could otherwise overtake a
    /// request which that worker has sent last.
    package func outlastDeadWorker(of run: String) async throws(RunError) {
        let key = RedisArgument(keys.key(.forfeited))
        let leases = try await send(RedisCommand("ZRANGE", key, 0, -1, "WITHSCORES")).array?.compactMap(\.text) ?? []
        guard !leases.isEmpty,
            let stem = try await send(RedisCommand("HGET", RedisArgument(recordKey(run)), RunField.stem.argument)).text
        else { return }
        let ends = zip(leases, leases.dropFirst()).filter { job, _ in job.hasPrefix("\(stem)-") }
        guard let end = ends.compactMap({ Double($1) }).max() else { return }
        // The score is by the store's clock, which need not agree with this machine's.
        guard let time = try await send(RedisCommand("TIME")).time else {
            throw .damaged("the store gave an unknown reply")
        }
        let left = end - time.seconds
        if left > 0, (try? await client.runtime.sleep(for: .seconds(left))) == nil { throw .lostOwnership(run: run) }
    }
}
