/// The producer's trace context in the job's field `hf_trace`, which the worker reads. It is a JSON object of the
/// headers that the process' instrument writes, such as W3C's `traceparent`.
package struct TraceCarrier: Sendable, Hashable {
    package var headers: [String: String]

    package init(headers: [String: String] = [:]) { self.headers = headers }
}
