import HoldfastAgents

/// A kind of request that the program sends to a service.
struct Route: Sendable {
    enum Pattern: Sendable {
        /// A segment in braces matches any text, and names it.
        case http(method: String, segments: [String])
        case mcp(tool: String)
    }

    /// The variable from which the program takes the service's address.
    let variable: String
    let pattern: Pattern
    /// False for a request that only reads.
    let isEffect: Bool
    /// The fields that make two requests the same effect; nil for all.
    var same: [String]?
    /// The header or field in which the service recognises idempotency keys; nil if it knows none.
    var keys: String?
    var answer: JSONValue?
    /// The address of the real service.
    var forward: String?

    var title: String {
        switch pattern {
        case .http(let method, let segments): "\(method) /\(segments.joined(separator: "/"))"
        case .mcp(let tool): tool
        }
    }

    var tool: String? { if case .mcp(let tool) = pattern { tool } else { nil } }

    /// - Returns: The named segments of the path; nil if the request is another one.
    func match(_ request: Exchange) -> [String: JSONValue]? {
        guard case .http(let method, let segments) = pattern, method == request.method else { return nil }
        let given: [String] = request.segments
        guard given.count == segments.count else { return nil }
        var fields: [String: JSONValue] = [:]
        for (segment, text) in zip(segments, given) where segment != text {
            guard segment.hasPrefix("{"), segment.hasSuffix("}") else { return nil }
            fields[String(segment.dropFirst().dropLast())] = .string(text)
        }
        return fields
    }
}
