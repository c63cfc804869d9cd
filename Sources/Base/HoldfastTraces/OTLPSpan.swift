import HoldfastRuntime
import Synchronization
public import Tracing

/// A span that ``OTLPExporter`` sends to a collector.
public final class OTLPSpan: Span {
    private struct State {
        var name: String
        var attributes: SpanAttributes = [:]
        var events: [SpanEvent] = []
        var links: [SpanLink] = []
        var status: SpanStatus?
        var hasEnded = false
    }

    public let context: ServiceContext
    private let trace: TraceContext
    private let kind: SpanKind
    private let start: UInt64
    private let exporter: OTLPExporter
    private let state: Mutex<State>

    init(
        name: String, kind: SpanKind, start: UInt64, context: ServiceContext, trace: TraceContext,
        exporter: OTLPExporter
    ) {
        self.context = context
        self.trace = trace
        self.kind = kind
        self.start = start
        self.exporter = exporter
        state = Mutex(State(name: name))
    }

    public var isRecording: Bool { state.withLock { !$0.hasEnded } }

    public var operationName: String {
        get { state.withLock { $0.name } }
        set { state.withLock { if !$0.hasEnded { $0.name = newValue } } }
    }

    public var attributes: SpanAttributes {
        get { state.withLock { $0.attributes } }
        set { state.withLock { if !$0.hasEnded { $0.attributes = newValue } } }
    }

    public func setStatus(_ status: SpanStatus) { state.withLock { $0.status = status } }
    public func addEvent(_ event: SpanEvent) { state.withLock { $0.events.append(event) } }
    public func addLink(_ link: SpanLink) { state.withLock { $0.links.append(link) } }

    public func recordError<Instant: TracerInstant>(
        _ error: any Error, attributes: SpanAttributes, at instant: @autoclosure () -> Instant
    ) {
        var attributes = attributes
        attributes["exception.type"] = "\(type(of: error))"
        attributes["exception.message"] = "\(error)"
        addEvent(SpanEvent(name: "exception", at: instant(), attributes: attributes))
    }

    public func end<Instant: TracerInstant>(at instant: @autoclosure () -> Instant) {
        let end = instant().nanosecondsSinceEpoch
        let message: [UInt8]? = state.withLock { state in
            guard !state.hasEnded else { return nil }
            state.hasEnded = true
            return trace.isSampled ? encoded(state, end) : nil
        }
        if let message { exporter.add(message) }
    }

    /// `opentelemetry.proto.trace.v1.Span`
    private func encoded(_ state: State, _ end: UInt64) -> [UInt8] {
        var writer = ProtobufWriter()
        writer.bytes(1, [UInt8](hex: trace.trace) ?? [])
        writer.bytes(2, [UInt8](hex: trace.span) ?? [])
        if let parent = trace.parent { writer.bytes(4, [UInt8](hex: parent) ?? []) }
        writer.string(5, state.name)
        writer.int(6, kind.number)
        writer.fixed64(7, start)
        writer.fixed64(8, end)
        writer.attributes(9, state.attributes)
        for event in state.events {
            writer.message(11) { writer in
                writer.fixed64(1, event.nanosecondsSinceEpoch)
                writer.string(2, event.name)
                writer.attributes(3, event.attributes)
            }
        }
        for link in state.links {
            guard let other = link.context.trace else { continue }
            writer.message(13) { writer in
                writer.bytes(1, [UInt8](hex: other.trace) ?? [])
                writer.bytes(2, [UInt8](hex: other.span) ?? [])
                writer.attributes(4, link.attributes)
            }
        }
        if let status = state.status {
            writer.message(15) { writer in
                writer.string(2, status.message ?? "")
                writer.int(3, status.code == .ok ? 1 : 2)
            }
        }
        return writer.bytes
    }
}

extension SpanKind {
    fileprivate var number: Int64 {
        switch self {
        case .internal: 1
        case .server: 2
        case .client: 3
        case .producer: 4
        case .consumer: 5
        }
    }
}

extension ProtobufWriter {
    /// `KeyValue`, by name, so that equal spans give equal bytes.
    mutating func attributes(_ field: Int, _ attributes: SpanAttributes) {
        var sorted: [(String, SpanAttribute)] = []
        attributes.forEach { sorted.append(($0, $1)) }
        for (name, value) in sorted.sorted(by: { $0.0 < $1.0 }) {
            message(field) { writer in
                writer.string(1, name)
                writer.message(2) { $0.value(value) }
            }
        }
    }

    /// `AnyValue`
    private mutating func value(_ attribute: SpanAttribute) {
        switch attribute {
        case .string(let text): bytes(1, Array(text.utf8))
        case .bool(let flag): int(2, flag ? 1 : 0)
        case .int32(let number): int(3, Int64(number))
        case .int64(let number): int(3, number)
        case .double(let number): fixed64(4, number.bitPattern)
        case .stringArray(let values): list(values.map { .string($0) })
        case .boolArray(let values): list(values.map { .bool($0) })
        case .int32Array(let values): list(values.map { .int32($0) })
        case .int64Array(let values): list(values.map { .int64($0) })
        case .doubleArray(let values): list(values.map { .double($0) })
        case .stringConvertible(let value): bytes(1, Array("\(value)".utf8))
        case .stringConvertibleArray(let values): list(values.map { .string("\($0)") })
        default: break
        }
    }

    /// `ArrayValue`
    private mutating func list(_ values: [SpanAttribute]) {
        message(5) { writer in for value in values { writer.message(1) { $0.value(value) } } }
    }
}
