import Foundation
import HoldfastValues
package import Tracing

extension TraceCarrier {
    static let field = JobRecordField.trace.rawValue
    /// Longer fields are ignored. `tracestate` alone may have 512 bytes.
    static let maximumBytes = 8192

    /// The context of the current task; nil if there is none, or if the process has not set up tracing.
    package static func current(_ instrument: any Instrument = InstrumentationSystem.instrument) -> TraceCarrier? {
        guard let context = ServiceContext.current else { return nil }
        var carrier = TraceCarrier()
        instrument.inject(context, into: &carrier, using: Injection())
        return carrier.headers.isEmpty ? nil : carrier
    }

    /// The context that these headers name.
    package func context(_ instrument: any Instrument) -> ServiceContext {
        var context: ServiceContext = .topLevel
        instrument.extract(self, into: &context, using: Extraction())
        return context
    }

    /// Nil if the field cannot be read. Then the execution starts a new trace.
    package init?(_ bytes: [UInt8]) {
        guard bytes.count <= Self.maximumBytes,
            let headers = try? JSONDecoder().decode([String: String].self, from: Data(bytes))
        else { return nil }
        self.init(headers: headers)
    }

    /// Nil if it is too long.
    package var encoded: [UInt8]? {
        guard let data = try? JSONEncoder.rq.encode(headers), data.count <= Self.maximumBytes else { return nil }
        return Array(data)
    }

    private struct Injection: Injector {
        func inject(_ value: String, forKey key: String, into carrier: inout TraceCarrier) {
            carrier.headers[key] = value
        }
    }

    struct Extraction: Extractor {
        func extract(key: String, from carrier: TraceCarrier) -> String? { carrier.headers[key] }
    }
}
