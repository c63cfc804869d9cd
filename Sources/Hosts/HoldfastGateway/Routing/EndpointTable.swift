import HTTPTypes
import HoldfastResources

/// Finds the endpoint for a request.
struct EndpointTable: Sendable {
    enum Match: Sendable {
        /// With the variable parts of the path.
        case found(Endpoint, [String: String])
        /// The path exists, but only with these methods.
        case otherMethods([String])
        case none
    }

    private enum Part: Sendable, Hashable {
        case text(String)
        case variable(String)

        var isVariable: Bool { if case .variable = self { true } else { false } }
    }

    private struct Row: Sendable {
        var parts: [Part]
        var variables: Int
        var endpoint: Endpoint
    }

    /// By the number of parts. Those with the fewest variables come first, because they fit a path best.
    private let rows: [Int: [Row]]

    init(_ endpoints: [Endpoint]) {
        let rows = endpoints.map { endpoint in
            let parts = Self.split(endpoint.path).map { part in
                part.hasPrefix("{") ? Part.variable(String(part.dropFirst().dropLast())) : .text(String(part))
            }
            return Row(parts: parts, variables: parts.count { $0.isVariable }, endpoint: endpoint)
        }
        self.rows = Dictionary(grouping: rows.sorted { $0.variables < $1.variables }, by: \.parts.count)
    }

    /// - Parameter path: As it was sent. Each part is decoded by itself, so a `%2F` does not divide it.
    func find(_ method: HTTPRequest.Method, _ path: String) -> Match {
        var sent: [String] = []
        for part in Self.split(path) {
            guard let text = part.percentDecoded else { return .none }
            sent.append(text)
        }
        var methods: [String] = []
        for row in rows[sent.count] ?? [] where Self.fits(row.parts, sent) {
            let endpoint = row.endpoint
            if endpoint.method == method || endpoint.method == .get && method == .head {
                return .found(endpoint, Self.variables(row.parts, sent))
            }
            methods.append(endpoint.method.rawValue)
        }
        return methods.isEmpty ? .none : .otherMethods(Array(Set(methods)).sorted())
    }

    /// Whether a path that has as many parts is this one.
    private static func fits(_ parts: [Part], _ sent: [String]) -> Bool {
        zip(parts, sent).allSatisfy { part, text in
            if case .text(let expected) = part { text == expected } else { !text.isEmpty }
        }
    }

    private static func variables(_ parts: [Part], _ sent: [String]) -> [String: String] {
        var variables: [String: String] = [:]
        for (part, text) in zip(parts, sent) { if case .variable(let name) = part { variables[name] = text } }
        return variables
    }

    private static func split(_ path: String) -> [Substring] {
        path.dropFirst().split(separator: "/", omittingEmptySubsequences: false)
    }
}
