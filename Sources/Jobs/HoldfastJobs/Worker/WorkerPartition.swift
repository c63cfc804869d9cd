import HoldfastRedis
import HoldfastRuntime
import Logging

/// One of the partitions from which a worker takes jobs. A store that is no cluster has one.
struct WorkerPartition: Sendable {
    /// The worker keeps this for each partition, outside its state machine.
    struct State {
        /// Takes in a row that brought an error and no job.
        var failedTakes: Int = 0
        var takeFailure: RedisError?
        /// Nil if the last round trip has succeeded.
        var roundTripFailure: RedisError?
        /// Whether the last take has found jobs that wait for ``JobScripts/wake`` or ``JobScripts/settle``.
        var areJobsAside: Bool = false
        /// Whether the last maintenance has found no job and no limit.
        var isIdle: Bool = false
        var lostTakes: Set<TakeRequest.Lost> = []
        var repairPause: RepairPause = RepairPause()
    }

    let index: Int
    let client: RedisClient
    let keys: RQKeys
    let metaWriter: MetaWriter
    /// Signalled when a take has found its queues empty.
    let wasEmpty: WakeUp = WakeUp()
    let subqueuesWereEmpty: WakeUp = WakeUp()

    init(_ index: Int, _ client: RedisClient, keys: RQKeys, logger: Logger) {
        (self.index, self.client, self.keys) = (index, client, keys.on(client))
        metaWriter = MetaWriter(client: client, keys: self.keys, logger: logger)
    }

    var prefix: RedisArgument { RedisArgument(keys.prefix) }

    /// Runs a script. Adds the prefix as the first argument.
    @discardableResult
    func run(
        _ script: RedisScript, _ arguments: [RedisArgument], idempotent: Bool = true
    ) async throws(RedisError) -> RedisReply {
        try await client.run(script, keys: [], arguments: [prefix] + arguments, idempotent: idempotent)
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

    /// The error of a script that skipped a broken key and went on.
    func error(trouble: RedisReply?) -> RedisError? {
        guard let text = trouble?.text, !text.isEmpty else { return nil }
        let error: RedisError = RedisError(.server, .answered, text, server: client.server)
        client.noticed(error)
        return error
    }
}
