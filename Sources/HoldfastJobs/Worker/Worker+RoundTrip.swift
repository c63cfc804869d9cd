import HoldfastRedis
import HoldfastRuntime
import Synchronization

extension Worker {
    /// Records outcomes and takes up to `count` jobs, in one round trip.
    /// - Returns: the first error. Outcomes without an answer are sent again.
    func roundTrip(recording completions: [Completion], taking count: Int) async -> RedisError? {
        let runtime = client.runtime
        let started = runtime.now
        if count > 0, state.withLock({ $0.lostTakes.contains { $0.until <= started } }) {
            do { try await returnLostTakes() } catch {
                resend(completions, after: error)
                return error
            }
        }
        var calls: [(script: RedisScript, arguments: [RedisArgument])] = []
        let completion = CompletionRequest(completions)
        if !completions.isEmpty {
            calls.append((JobScripts.complete, [prefix, RedisArgument(name)] + completion.arguments))
        }
        let take = count > 0 ? takeRequest(count) : nil
        if let take { calls.append((JobScripts.take, take.arguments)) }
        let sent = runtime.now
        var outcomes = await call(calls)
        var failure: RedisError?
        if !completions.isEmpty {
            switch outcomes.removeFirst() {
            case .success(let reply): failure = receive(reply, of: completion)
            case .failure(let error):
                failure = error
                resend(completions, after: error)
            }
        }
        if let take {
            do {
                _ = try receive(outcomes.removeFirst(), of: take)
                // Maintenance does the same, but this worker has room for their jobs now.
                if state.withLock({ $0.areJobsAside }) {
                    _ = try await wakeSomeDependents()
                    _ = try await settleSomeBatches()
                }
            } catch {
                failure = failure ?? error
            }
        }
        let span = sent.duration(to: runtime.now)
        state.withLock {
            $0.machine.prefetch.roundTripTook(
                span, completed: completions.count, concurrency: configuration.concurrency)
        }
        return failure
    }

    /// Sends the calls in one flush. A server that does not know a script gets its source.
    func call(
        _ calls: [(script: RedisScript, arguments: [RedisArgument])]
    ) async -> [Result<RedisReply, RedisError>] {
        var outcomes: [Result<RedisReply, RedisError>]
        do {
            outcomes = try await client.pipeline(
                calls.map { $0.script.command(keys: client.configuration.declaring(), arguments: $0.arguments) })
        } catch {
            return calls.map { _ in .failure(error) }
        }
        for (index, call) in calls.enumerated() {
            guard case .failure(let error) = outcomes[index], error.serverPrefix == "NOSCRIPT" else { continue }
            do {
                outcomes[index] = .success(try await client.run(call.script, keys: [], arguments: call.arguments))
            } catch {
                outcomes[index] = .failure(error)
            }
        }
        return outcomes
    }
}
