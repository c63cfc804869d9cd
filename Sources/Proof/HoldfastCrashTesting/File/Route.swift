import HoldfastAgents

/// A kind of request that the program sends to a service.
struct Route: Sendable {
    enum Pattern: Sendable {
        /// A segment in braces matches any text, and names it.
        case http(method: String, segments: [String])
        case mcp(tool: String)
        /// The stand-in of a tool of an agent file, in a race.
        case agentTool(String)
    }

    /// How the request reads or changes the records of a race.
    struct State: Sendable {
        /// The name of the record; nil for the path of the request.
        var record: Template?
        /// The new values of fields; nil for the request's own fields.
        var sets: [String: JSONValue]?
        /// The service refuses a write if this does not hold.
        var condition: Condition?
        /// The header or field in which the service checks the version that the writer has read.
        var version: String?

        static func isIfMatch(_ version: String) -> Bool { version.lowercased() == "if-match" }
    }

    /// Makes a request a look-up: it lists the effects of another route.
    struct Listing: Sendable {
        static let usualDelay: Duration = .seconds(1)

        /// The title of that route.
        let effect: String
        /// The field of the answer that has the list; nil if the answer is the list.
        var field: String?
        /// How long the service may take to serve a request whose sender has given up.
        var landsWithin: Duration = usualDelay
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
    var state: State = State()
    var listing: Listing?

    var title: String {
        switch pattern {
        case .http(let method, let segments): "\(method) /\(segments.joined(separator: "/"))"
        case .mcp(let tool), .agentTool(let tool): tool
        }
    }

    var tool: String? { if case .mcp(let tool) = pattern { tool } else { nil } }

    /// - Returns: The named segments of the path; nil if the request is another one.
    func match(_ request: Exchange) -> [String: JSONValue]? {
        if case .agentTool(let name) = pattern { return request.segments == [name] ? [:] : nil }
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
