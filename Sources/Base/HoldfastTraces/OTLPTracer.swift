public import HoldfastRuntime
public import Tracing

/// Sends spans to a collector by the OpenTelemetry protocol (OTLP over HTTP, binary), which LangSmith, Langfuse,
/// Phoenix and every OpenTelemetry collector accept.
///
///     let exporter = OTLPExporter(configuration, client: http)
///     InstrumentationSystem.bootstrap(OTLPTracer(exporter))
///     // … and as long as the program runs:
///     await exporter.run()
/// Set it up before you create clusters, workers and clients: they read the process's tracer only once.
public struct OTLPTracer: Tracer {
    private let exporter: OTLPExporter
    private let runtime: any Runtime

    public init(_ exporter: OTLPExporter, runtime: any Runtime = LiveRuntime()) {
        self.exporter = exporter
        self.runtime = runtime
    }

    public func startSpan<Instant: TracerInstant>(
        _ operationName: String, context: @autoclosure () -> ServiceContext, ofKind kind: SpanKind,
        at instant: @autoclosure () -> Instant, function: String, file fileID: String, line: UInt
    ) -> OTLPSpan {
        var context = context()
        let trace = TraceContext(childOf: context.trace, runtime)
        context.trace = trace
        return OTLPSpan(
            name: operationName, kind: kind, start: instant().nanosecondsSinceEpoch, context: context, trace: trace,
            exporter: exporter)
    }

    /// Spans are sent by ``OTLPExporter/run()``.
    public func forceFlush() { exporter.flush() }

    public func extract<Carrier, Extract: Extractor>(
        _ carrier: Carrier, into context: inout ServiceContext, using extractor: Extract
    ) where Extract.Carrier == Carrier {
        if let header = extractor.extract(key: "traceparent", from: carrier) {
            context.trace = TraceContext(header: header)
        }
    }

    public func inject<Carrier, Inject: Injector>(
        _ context: ServiceContext, into carrier: inout Carrier, using injector: Inject
    ) where Inject.Carrier == Carrier {
        if let trace = context.trace { injector.inject(trace.header, forKey: "traceparent", into: &carrier) }
    }
}
