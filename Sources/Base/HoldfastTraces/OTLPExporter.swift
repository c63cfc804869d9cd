public import HoldfastHTTP
public import HoldfastRuntime
public import Logging
import Synchronization
import Tracing

/// Collects spans and sends them in batches.
///
/// Tracing never delays the program. If the collector is too slow, the oldest spans are dropped and a warning is
/// logged.
public final class OTLPExporter: Sendable {
    public struct Configuration: Sendable, Hashable {
        /// The collector's URL, without `/v1/traces`.
        public var endpoint: String
        public var headers: HTTPHeaders
        /// The name of this program at the collector.
        public var service: String
        /// The maximum time for which a span waits to be sent in a batch.
        public var interval: Duration = .seconds(2)

        public init(endpoint: String, headers: HTTPHeaders = [:], service: String = "holdfast") {
            self.endpoint = endpoint
            self.headers = headers
            self.service = service
        }
    }

    /// The maximum number of waiting spans.
    public static let bound = 10_000
    private static let batch = 512

    private struct State {
        var waiting: [[UInt8]] = []
        var dropped = 0
    }

    private let configuration: Configuration
    private let client: HTTPClient
    private let runtime: any Runtime
    private let logger: Logger
    private let state = Mutex(State())
    private let wake: AsyncStream<Void>
    private let wakeUp: AsyncStream<Void>.Continuation

    public init(
        _ configuration: Configuration, client: HTTPClient, runtime: any Runtime = LiveRuntime(),
        logger: Logger = Logger(label: "holdfast.traces")
    ) {
        self.configuration = configuration
        self.client = client
        self.runtime = runtime
        self.logger = logger
        (wake, wakeUp) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    func add(_ span: [UInt8]) {
        let isFull = state.withLock { state in
            if state.waiting.count >= Self.bound {
                state.waiting.removeFirst()
                state.dropped += 1
            }
            state.waiting.append(span)
            return state.waiting.count >= Self.batch
        }
        if isFull { flush() }
    }

    func flush() { wakeUp.yield() }

    /// Sends spans until the task is cancelled, and then tries once to send the remaining ones.
    public func run() async {
        await withTaskGroup(of: Void.self) { group in
            group.addTask { [runtime, configuration] in
                while (try? await runtime.sleep(for: configuration.interval)) != nil { self.flush() }
            }
            for await _ in wake { await send() }
            group.cancelAll()
        }
        try? await runtime.shielded { await self.send() }
    }

    private func send() async {
        while true {
            let (spans, dropped): ([[UInt8]], Int) = state.withLock { state in
                defer {
                    state.waiting.removeFirst(min(Self.batch, state.waiting.count))
                    state.dropped = 0
                }
                return (Array(state.waiting.prefix(Self.batch)), state.dropped)
            }
            if dropped > 0 { logger.warning("dropped \(dropped) spans because the collector is too slow") }
            if spans.isEmpty { return }
            await send(spans)
        }
    }

    private func send(_ spans: [[UInt8]]) async {
        var base = configuration.endpoint[...]
        while base.last == "/" { base.removeLast() }
        var headers = configuration.headers
        headers["Content-Type"] = "application/x-protobuf"
        var request = HTTPRequest(
            .post, base + "/v1/traces", headers: headers, body: message(spans), isRepeatable: true)
        request.timeout = .seconds(10)
        do throws(HTTPError) {
            let response = try await client.send(request)
            guard !response.head.isSuccess else { return }
            logger.warning("the collector refused \(spans.count) spans with status \(response.status)")
        } catch {
            logger.warning("could not send \(spans.count) spans to the collector: \(error)")
        }
    }

    /// `ExportTraceServiceRequest`
    private func message(_ spans: [[UInt8]]) -> [UInt8] {
        var writer = ProtobufWriter()
        writer.message(1) { writer in
            writer.message(1) { $0.attributes(1, ["service.name": .string(configuration.service)]) }
            writer.message(2) { writer in
                writer.message(1) { $0.string(1, "holdfast") }
                for span in spans { writer.bytes(2, span) }
            }
        }
        return writer.bytes
    }
}
