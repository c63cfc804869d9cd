import HTTPTypes
import Hummingbird
public import Logging
import NIOCore

/// Serves `GET /metrics` for Prometheus, `GET /health` for whether the process can work, and `GET /health/live`
/// for whether it answers.
///
/// There is no access control. Bind the server to the loopback address, or to a network that only Prometheus can reach.
public struct MetricsServer: Sendable {
    /// Says why the process cannot work now, or nil if it can. With a reason, `/health` answers 503.
    public var failure: @Sendable () -> String? = { nil }
    /// Says what the process lacks although it works. `/health` answers 200 with this text.
    package var degradation: @Sendable () async -> String? = { nil }
    private let host: String
    private let port: Int
    private let metrics: PrometheusMetrics
    private let refresh: @Sendable () async -> Void
    private let logger: Logger

    /// - Parameters:
    ///   - port: The port to listen on; 0 takes a free one.
    ///   - refresh: Called before each response to update gauges. It must limit its own duration.
    public init(
        _ metrics: PrometheusMetrics, host: String = "127.0.0.1", port: Int,
        logger: Logger = Logger(label: "holdfast.metrics"), refresh: @escaping @Sendable () async -> Void = {}
    ) {
        self.metrics = metrics
        self.host = host
        self.port = port
        self.logger = logger
        self.refresh = refresh
    }

    /// Serves requests until the task is cancelled.
    ///
    /// - Parameter onStart: Called with the port when the server accepts connections.
    /// - Throws: The reason why the server cannot listen, for example because the port is in use.
    public func run(onStart: @escaping @Sendable (Int) async -> Void = { _ in }) async throws {
        let router = Router(context: BasicRequestContext.self)
        router.get("metrics") { [metrics, refresh] _, _ in
            await refresh()
            return Self.answer(.ok, metrics.text(), type: "text/plain; version=0.0.4; charset=utf-8")
        }
        router.get("health") { [failure, degradation] _, _ -> Response in
            if let reason = failure() { return Self.answer(.serviceUnavailable, reason + "\n") }
            return Self.answer(.ok, await degradation().map { "degraded: \($0)\n" } ?? "ok\n")
        }
        router.get("health/live") { _, _ in Self.answer(.ok, "ok\n") }
        let application = Application(
            router: router, configuration: .init(address: .hostname(host, port: port)),
            onServerRunning: { channel in await onStart(channel.localAddress?.port ?? 0) }, logger: logger)
        do { try await application.run() } catch is CancellationError {}
    }

    private static func answer(
        _ status: HTTPResponse.Status, _ text: String, type: String = "text/plain; charset=utf-8"
    ) -> Response {
        Response(
            status: status, headers: [.contentType: type], body: ResponseBody(byteBuffer: ByteBuffer(string: text)))
    }
}
