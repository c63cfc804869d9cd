import HoldfastHTTP
import HoldfastRuntime
import HoldfastTraces
import LocalHTTPServer
import Synchronization
import TestWorld
import Testing
import Tracing

@Suite(.timeLimit(.minutes(1))) struct OTLPTests {
    /// The same request as Google's protobuf library writes it for these values, with OpenTelemetry's definitions.
    private static let expected =
        "0ad8010a180a160a0c736572766963652e6e616d6512060a047465737412bb010a0a0a08686f6c646661737412ac010a100a"
        + "f7651916cd43dd8448eb211c80319c120801010101010101012208b7ad6b71692033312a0474616b65300339010000000000"
        + "0000412c010000000000004a140a05636f756e74120b18ffffffffffffffffff014a0f0a046c69737412072a050a030a0161"
        + "4a0c0a046e616d6512040a02c3a94a080a026f6b120210014a120a057368617265120921000000000000e03f5a0f09020000"
        + "00000000001204686572657a0612026e6f1802"

    @Test func aCollectorGetsWhatTheProtocolSays() async throws {
        let bodies = Mutex<[String]>([])
        try await LocalHTTPServer.run { request, responder in
            #expect(request.path == "/v1/traces")
            #expect(request["content-type"] == "application/x-protobuf")
            #expect(request["authorization"] == "Bearer secret")
            bodies.withLock {
                $0.append(request.body.map { $0 < 16 ? "0\(String($0, radix: 16))" : String($0, radix: 16) }.joined())
            }
            try await responder.answer(200, [], "")
        } _: { server in
            var configuration = OTLPExporter.Configuration(endpoint: server.url + "/", service: "test")
            configuration.headers["Authorization"] = "Bearer secret"
            let client = HTTPClient()
            let exporter = OTLPExporter(configuration, client: client)
            let tracer = OTLPTracer(exporter, runtime: ManualClock(isRunning: true, randomBits: 0x1010_1010_1010_1010))
            var context = ServiceContext.topLevel
            let carrier = ["traceparent": "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"]
            tracer.extract(carrier, into: &context, using: Headers())
            let span = tracer.startSpan(
                "take", context: context, ofKind: .client, at: Moment(1), function: "", file: "", line: 0)
            span.attributes["count"] = -1
            span.attributes["list"] = ["a"] as [String]
            span.attributes["name"] = "é"
            span.attributes["ok"] = true
            span.attributes["share"] = 0.5
            span.addEvent(SpanEvent(name: "here", at: Moment(2)))
            span.setStatus(SpanStatus(code: .error, message: "no"))
            span.end(at: Moment(300))
            // Ended once, and unchanged since.
            span.attributes["late"] = 1
            span.end(at: Moment(400))
            var injected: [String: String] = [:]
            tracer.inject(span.context, into: &injected, using: Headers())
            #expect(injected == ["traceparent": "00-0af7651916cd43dd8448eb211c80319c-0101010101010101-01"])
            let sending = LiveRuntime().own { await exporter.run() }
            await sending.end()
            await client.close()
        }
        #expect(bodies.withLock { $0 } == [Self.expected])
    }

    @Test(arguments: [
        "", "00-0-0-01", "00-00000000000000000000000000000000-b7ad6b7169203331-01",
        "ff-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01",
        "00-0AF7651916CD43DD8448EB211C80319C-b7ad6b7169203331-01",
        "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01-more",
    ])
    func aHeaderThatIsNoneBeginsANewTrace(_ header: String) {
        let tracer = OTLPTracer(OTLPExporter(.init(endpoint: ""), client: HTTPClient()))
        var context = ServiceContext.topLevel
        tracer.extract(["traceparent": header], into: &context, using: Headers())
        var injected: [String: String] = [:]
        tracer.inject(context, into: &injected, using: Headers())
        #expect(injected.isEmpty)
    }
}

private struct Headers: Injector, Extractor {
    func inject(_ value: String, forKey key: String, into carrier: inout [String: String]) { carrier[key] = value }
    func extract(key: String, from carrier: [String: String]) -> String? { carrier[key] }
}

private struct Moment: TracerInstant {
    let nanosecondsSinceEpoch: UInt64
    init(_ nanoseconds: UInt64) { nanosecondsSinceEpoch = nanoseconds }
    static func < (left: Moment, right: Moment) -> Bool { left.nanosecondsSinceEpoch < right.nanosecondsSinceEpoch }
}
