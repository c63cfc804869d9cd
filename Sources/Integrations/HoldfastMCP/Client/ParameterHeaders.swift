import Foundation
import HoldfastAgents
import HoldfastHTTP

/// The arguments of a tool that its server wants as HTTP headers too, because its schema marks them with
/// `x-mcp-header`.
struct ParameterHeaders: Sendable, Hashable {
    private struct Parameter: Sendable, Hashable {
        var path: [String]
        var header: String
    }

    private static let mark = "x-mcp-header"
    private var parameters: [Parameter] = []

    /// - Returns: nil if a mark breaks the protocol's rules. Such a tool must not be used over HTTP.
    init?(schema: JSONValue) {
        guard collect(schema, path: []), parameters.count == Self.count(in: schema) else { return nil }
        guard Set(parameters.map { $0.header.lowercased() }).count == parameters.count else { return nil }
    }

    func fields(for arguments: JSONValue) -> [HTTPHeaders.Field] {
        parameters.compactMap { parameter in
            var value: JSONValue? = arguments
            for name in parameter.path { value = value?[name] }
            let text: String
            switch value {
            case .string(let string): text = string
            case .integer(let number): text = String(number)
            case .bool(let flag): text = String(flag)
            default: return nil
            }
            return HTTPHeaders.Field(name: "Mcp-Param-\(parameter.header)", value: Self.encoded(text))
        }
    }

    /// The text if a header can carry it, otherwise in base64.
    static func encoded(_ text: String) -> String {
        let isPlain = text.utf8.allSatisfy { (0x20...0x7E).contains($0) || $0 == 0x09 }
        let hasEdges = text.first?.isWhitespace == true || text.last?.isWhitespace == true
        if isPlain, !hasEdges, !(text.hasPrefix("=?base64?") && text.hasSuffix("?=")) { return text }
        return "=?base64?\(Data(text.utf8).base64EncodedString())?="
    }

    /// The text that ``encoded(_:)`` has written. Nil if the base64 is wrong.
    static func decoded(_ text: String) -> String? {
        guard text.hasPrefix("=?base64?"), text.hasSuffix("?="), text.utf8.count >= 11 else { return text }
        let data = Data(base64Encoded: String(text.dropFirst(9).dropLast(2)))
        return data.flatMap { String(bytes: $0, encoding: .utf8) }
    }

    /// Follows `properties` only. Marks elsewhere are not allowed.
    private mutating func collect(_ schema: JSONValue, path: [String]) -> Bool {
        for (name, property) in (schema["properties"]?.object ?? [:]).sorted(by: { $0.key < $1.key }) {
            if let header = property[Self.mark] {
                let type = property["type"]?.string ?? ""
                guard let header = header.string, Self.isToken(header), ["integer", "string", "boolean"].contains(type)
                else { return false }
                parameters.append(Parameter(path: path + [name], header: header))
            }
            guard collect(property, path: path + [name]) else { return false }
        }
        return true
    }

    private static func count(in json: JSONValue) -> Int {
        switch json {
        case .object(let members):
            members.reduce(0) { $0 + ($1.key == mark ? 1 : 0) + count(in: $1.value) }
        case .array(let elements): elements.reduce(0) { $0 + count(in: $1) }
        default: 0
        }
    }

    private static func isToken(_ text: String) -> Bool {
        !text.isEmpty
            && text.unicodeScalars.allSatisfy { scalar in
                scalar.isASCII
                    && (scalar.properties.isAlphabetic || "0123456789!#$%&'*+-.^_`|~".unicodeScalars.contains(scalar))
            }
    }
}
