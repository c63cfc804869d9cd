import HoldfastRuntime
import ServiceContextModule

/// Where a span stands: its trace, itself, and its parent.
struct TraceContext: Sendable, Hashable {
    /// 32 and 16 hexadecimal digits, not all of them zero.
    var trace: String
    var span: String
    var parent: String?
    /// Whether somebody wants to see the trace.
    var isSampled = true

    init(childOf parent: TraceContext?, _ runtime: any Runtime) {
        trace = parent?.trace ?? Self.id(16, runtime)
        span = Self.id(8, runtime)
        self.parent = parent?.span
        isSampled = parent?.isSampled ?? true
    }

    private static func id(_ bytes: Int, _ runtime: any Runtime) -> String {
        let digits = runtime.randomHex(bytes: bytes)
        return digits.allSatisfy { $0 == "0" } ? String(digits.dropLast()) + "1" : digits
    }

    /// The header of W3C's Trace Context, https://www.w3.org/TR/trace-context.
    var header: String { "00-\(trace)-\(span)-0\(isSampled ? 1 : 0)" }

    /// Nil for a header that is none.
    init?(header: String) {
        let parts = header.split(separator: "-", omittingEmptySubsequences: false).map(String.init)
        guard parts.count >= 4, parts[0].count == 2, parts[0] != "ff", parts[0] != "00" || parts.count == 4,
            Self.isID(parts[1], 32), Self.isID(parts[2], 16), parts[3].count == 2,
            let flags = UInt8(parts[3], radix: 16)
        else { return nil }
        (trace, span) = (parts[1], parts[2])
        isSampled = flags & 1 == 1
    }

    private static func isID(_ text: String, _ count: Int) -> Bool {
        text.utf8.count == count && text.contains { $0 != "0" }
            && text.utf8.allSatisfy { (48...57).contains($0) || (97...102).contains($0) }
    }
}

private enum TraceContextKey: ServiceContextKey { typealias Value = TraceContext }

extension ServiceContext {
    var trace: TraceContext? {
        get { self[TraceContextKey.self] }
        set { self[TraceContextKey.self] = newValue }
    }
}
