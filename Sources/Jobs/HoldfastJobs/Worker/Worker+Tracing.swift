import HoldfastRedis
import HoldfastValues

extension Worker {
    /// Runs a handler within a span whose parent is the producer's span. Reads the producer's context only if tracing
    /// is set up, so it costs nothing otherwise. Without a context the execution starts a new trace.
    func traced<Value>(
        _ execution: Execution, _ function: String, _ body: () async throws -> Value
    ) async throws -> Value {
        try await spans.run(execution.info, function: function, worker: name) {
            let partition: WorkerPartition = partitions[execution.partition]
            let command = RedisCommand(
                "HGET", RedisArgument(partition.keys.job(execution.job)), RedisArgument(TraceCarrier.field))
            return (try? await partition.client.send(command.idempotent))?.bytes.flatMap { TraceCarrier($0) }
        } body: {
            try await body()
        }
    }
}
