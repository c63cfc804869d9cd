import HoldfastValues
import Tracing

/// A worker's spans; see ``JobTelemetry``.
struct WorkerSpans: Sendable {
    /// Nil if the process has not set up tracing.
    private let tracer: (any Tracer)?

    init(_ tracer: any Tracer) { self.tracer = tracer is NoOpTracer ? nil : tracer }

    /// Runs `body` within a span.
    ///
    /// - Parameter carrier: Reads the context that the producer has stored. Called only if tracing is set up.
    func run<Value>(
        _ info: ExecutionInfo, function: String, worker: String, carrier: () async -> TraceCarrier?,
        body: () async throws -> Value
    ) async throws -> Value {
        guard let tracer else { return try await body() }
        let context: ServiceContext = await carrier()?.context(tracer) ?? .topLevel
        let span: any Span = tracer.startAnySpan("holdfast.job.run", context: context, ofKind: .consumer)
        defer { span.end() }
        span.attributes["job.id"] = info.jobID.text
        span.attributes["job.function"] = function
        span.attributes["job.queue"] = info.queue.text
        span.attributes["job.attempt"] = info.attempt
        span.attributes["job.token"] = info.token
        span.attributes["job.worker"] = worker
        return try await ServiceContext.withValue(span.context) {
            do { return try await body() } catch {
                // The failure of a job that an agent has called is a tool's answer, which traces do not contain.
                let isOfRun: Bool = info.jobID.text.hasPrefix("run-")
                if !isOfRun { span.recordError(error) }
                span.setStatus(SpanStatus(code: .error, message: isOfRun ? nil : "\(error)"))
                throw error
            }
        }
    }
}
