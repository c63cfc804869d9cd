import HoldfastRedis
import HoldfastRuntime
import Synchronization

extension Worker {
    /// Records outcomes and takes up to `count` jobs, in one round trip.
    /// - Returns: the first error. Outcomes without an answer are sent again.
    func roundTrip(
        to partition: WorkerPartition, recording completions: [Completion], taking count: Int
    ) async -> RedisError? {
        let runtime = client.runtime
        let started = runtime.now
        if count > 0, state.withLock({ $0.partitions[partition.index].lostTakes.contains { $0.until <= started } }) {
            do { try await returnLostTakes(in: partition) } catch {
                resend(completions, after: error)
                return error
            }
        }
        var calls: [(script: RedisScript, arguments: [RedisArgument])] = []
        let completion = CompletionRequest(completions)
        if !completions.isEmpty {
            calls.append((JobScripts.complete, [partition.prefix, RedisArgument(name)] + completion.arguments))
        }
        let take = count > 0 ? takeRequest(count, from: partition) : nil
        if let take { calls.append((JobScripts.take, take.arguments)) }
        let sent = runtime.now
        var outcomes = await partition.call(calls)
        var failure: RedisError?
        if !completions.isEmpty {
            switch outcomes.removeFirst() {
            case .success(let reply): failure = receive(reply, of: completion, in: partition)
            case .failure(let error):
                failure = error
                resend(completions, after: error)
            }
        }
        if let take {
            do {
                _ = try receive(outcomes.removeFirst(), of: take)
                // Maintenance does the same, but this worker has room for their jobs now.
                if state.withLock({ $0.partitions[partition.index].areJobsAside }) {
                    _ = try await wakeSomeDependents(in: partition)
                    _ = try await settleSomeBatches(in: partition)
                }
            } catch {
                failure = failure ?? error
            }
        }
        let span = sent.duration(to: runtime.now)
        state.withLock { $0.machine.roundTripTook(span, completed: completions.count, hasTaken: take != nil) }
        return failure
    }
}
