import ArgumentParser
import CoreMetrics
import HoldfastJobs
import HoldfastMetrics
import HoldfastRedis
import Logging

/// Where Prometheus finds a worker's metrics.
struct MetricsOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Serve Prometheus metrics at /metrics, and /health, on this port; 0 takes any.", valueName: "port"))
    var metricsPort: UInt16?

    @Option(
        help: ArgumentHelp(
            "The address for --metrics-port. There is no access control: do not use a public address.",
            valueName: "address"))
    var metricsHost = "127.0.0.1"

    /// Starts to collect the metrics of this process; nil without --metrics-port. Call it once per process.
    func endpoint() -> MetricsEndpoint? {
        guard let metricsPort else { return nil }
        let metrics = PrometheusMetrics()
        MetricsSystem.bootstrap(metrics)
        return MetricsEndpoint(metrics: metrics, host: metricsHost, port: Int(metricsPort))
    }
}

/// The metrics of a worker, served while it runs.
struct MetricsEndpoint: Sendable {
    let metrics: PrometheusMetrics
    let host: String
    let port: Int

    /// - Parameter announce: Told the URL once it is served.
    /// - Throws: `CommandFailure` when it cannot be served, and what `body` throws.
    func serve(
        _ worker: Worker, _ client: RedisClient, announce: @escaping @Sendable (String) throws -> Void,
        while body: @escaping @Sendable () async throws -> Void
    ) async throws {
        let store = try StoreMeters(metrics, queues: worker.queues, keys: .configured())
        let partitions: [Meter] = (client.isPartitioned ? client.partitions.indices : 0..<0).map {
            Meter(label: "holdfast_store_partition_up", dimensions: [("partition", "\($0)")], factory: metrics)
        }
        var logger = Logger(label: "holdfast.metrics")
        // The server logs its own end as an error.
        logger.logLevel = .critical
        // A store that does not answer leaves the gauges as they were; the worker's own trouble counter tells.
        var server: MetricsServer = MetricsServer(metrics, host: host, port: port, logger: logger) {
            let read: PartialRead = PartialRead()
            try? await OutagePolicy.skip(read).apply { try await store.refresh(client) }
            let down: Set<Int> = Set(read.missing.flatMap(\.partitions))
            for (index, meter) in partitions.enumerated() { meter.set(down.contains(index) ? 0 : 1) }
        }
        server.failure = { worker.failure?.description }
        server.degradation = {
            let missing: [MissingShard] = await client.missingShards(promptly: true)
            return missing.isEmpty ? nil : missing.map(\.description).joined(separator: "; ")
        }
        try await withThrowingTaskGroup(of: Void.self) { [server] group in
            group.addTask {
                do {
                    try await server.run { port in try? announce("http://\(host):\(port)/metrics") }
                } catch {
                    throw CommandFailure(
                        "metrics cannot be served on \(host):\(port): \(error)", code: .unavailable)
                }
            }
            group.addTask(operation: body)
            // The server ends only when it fails, or is cancelled because the work is done.
            do { try await group.next() } catch {
                group.cancelAll()
                throw error
            }
            group.cancelAll()
        }
    }
}
