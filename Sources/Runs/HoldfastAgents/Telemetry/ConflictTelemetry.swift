import CoreMetrics
import Tracing

/// Counts and traces the writes that were refused as stale, or had to wait. Such a call may never begin, so no span
/// `execute_tool` tells of it.
enum ConflictTelemetry {
    /// Does nothing for other events.
    static func report(_ event: RunEvent, of run: String, _ state: some RunProjection) {
        func emit(_ kind: String, _ place: CallPlace, cause: String, names: [String] = [], other: String?) {
            let agent: String = state.request?.agent ?? ""
            Counter(label: "holdfast_call_\(kind)s", dimensions: [("agent", agent), ("cause", cause)]).increment()
            let span: any Span = InstrumentationSystem.tracer.startAnySpan(
                "holdfast.call.\(kind)", context: .current ?? .topLevel, ofKind: .internal)
            defer { span.end() }
            span.attributes["gen_ai.tool.name"] = state.calls[place.index].wanted.tool
            span.attributes["holdfast.call.key"] = "\(run):\(place)"
            span.attributes["holdfast.\(kind).cause"] = cause
            span.attributes["holdfast.\(kind).run"] = other
            if !names.isEmpty { span.attributes["holdfast.\(kind).names"] = names.joined(separator: ", ") }
        }
        switch event {
        case .conflicted(let place, let conflict):
            emit("conflict", place, cause: conflict.cause.rawValue, names: conflict.names, other: conflict.writer)
        case .blocked(let place, let blockage):
            let cause: String = blockage.isHeld ? "switch" : blockage.run == nil ? "lock" : "open_write"
            emit("block", place, cause: cause, other: blockage.run)
        default: break
        }
    }
}

extension ReportedTurn {
    /// The request is over by now, so its span has the tokens but no duration.
    func trace() {
        let tracer: any Tracer = InstrumentationSystem.tracer
        if tracer is NoOpTracer { return }
        let span: any Span = tracer.startAnySpan("chat \(model)", context: .current ?? .topLevel, ofKind: .client)
        span.attributes["gen_ai.operation.name"] = "chat"
        span.attributes["gen_ai.request.model"] = model
        span.attributes["gen_ai.usage.input_tokens"] = response.usage.input
        span.attributes["gen_ai.usage.output_tokens"] = response.usage.output
        span.attributes["gen_ai.usage.cache_read.input_tokens"] = response.usage.cacheRead
        span.end()
    }
}
