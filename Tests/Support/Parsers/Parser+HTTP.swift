@testable import HoldfastAgents
@testable import HoldfastGateway
@testable import HoldfastHTTP
@testable import HoldfastTraces
import HoldfastLocks
import HoldfastResources
import HoldfastRuntime
@testable import HoldfastTraces

extension Parser {
    static let http = [
        Parser("events", ["event: done\ndata: two\r\ndata:three\nid: 7\n\n: comment\n\n"], events),
        Parser("head", ["HTTP/1.1 200 OK\r\nA: b\r\n folded\r\n\r\n"], head),
        Parser("url", ["https://user:secret@[::1]:8080/a?b=c#d"]) { bytes in
            _ = try RequestURL(String(decoding: bytes, as: UTF8.self))
            return nil
        },
        Parser(
            "header",
            [
                "120", "Sun, 06 Nov 1994 08:49:37 GMT", "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01",
                #""8e03978e-40d5""#, #"%"f%c3%bc""#, "41.aG9sZGZhc3Q=", "[::1]:8080", "localhost:80",
            ], header),
        Parser("form", ["name=a+b&text=%C3%A9%0D%0A&empty=&alone"], form),
    ]

    private static func events(_ bytes: [UInt8]) -> String? {
        differs(bytes) { pieces in
            var decoder = ServerSentEventDecoder(limit: 1000)
            return try? pieces.flatMap { try decoder.feed($0) }
        }
    }

    private static func head(_ bytes: [UInt8]) -> String? {
        var parser = HeadParser(limit: 1 << 16)
        for line in bytes.split(separator: 10, omittingEmptySubsequences: false) {
            _ = (line + [10]).withUnsafeBytes { parser.feed($0) }
        }
        for field in parser.headers.fields where parser.headers[field.name] == nil { return "\(field) is not found" }
        return nil
    }

    /// The values of header fields that mean something to us.
    private static func header(_ bytes: [UInt8]) -> String? {
        let text = String(decoding: bytes, as: UTF8.self)
        let rule = HostRule(names: ["holdfast.example"])
        if rule.allows(text), text.contains("@") || text.contains("/") { return "the host \(text) is allowed" }
        if let wait = RetryAfter.wait(text, now: WallTime(microseconds: 1_774_000_000_000_000)), wait < .zero {
            return "a wait of \(wait)"
        }
        if let context = TraceContext(header: text) {
            if let change = changes(context, TraceContext(header: context.header)) { return change }
        }
        if let handle = LockHandle(text), let change = changes(handle, LockHandle(handle.text)) { return change }
        if let token = FencingToken(headerText: text), "\(token)".count > text.count { return "another token" }
        guard let key = try? IdempotencyKey(headerText: text) else { return nil }
        return changes(key, try? IdempotencyKey(headerText: key.headerText))
    }

    private static func form(_ bytes: [UInt8]) throws -> String? {
        let text = String(decoding: bytes, as: UTF8.self)
        _ = try Form(encoded: text)
        return text.contains("%") || text.percentDecoded == text ? nil : "a text without % is changed"
    }
}
