import HTTPTypes
import HoldfastResources

/// The fields that a browser sent with a form.
struct Form: Sendable {
    private var fields: [String: String] = [:]

    init(_ call: Call) throws(Refusal) {
        try self.init(encoded: String(decoding: call.bytes, as: UTF8.self))
    }

    /// - Parameter encoded: As `application/x-www-form-urlencoded`.
    init(encoded: String) throws(Refusal) {
        for (name, value) in try Self.pairs(in: encoded, of: "form") {
            fields[name] = value.replacing("\r\n", with: "\n")
        }
    }

    /// The names and the values of a form or a query, which are written alike.
    static func pairs(in encoded: String, of source: String) throws(Refusal) -> [(name: String, value: String)] {
        try encoded.split(separator: "&").map { pair throws(Refusal) in
            let parts = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            let decoded = parts.map { $0.replacing("+", with: " ").percentDecoded }
            guard let name = decoded[0], let value = decoded.count > 1 ? decoded[1] : "" else {
                throw Refusal(.badRequest, "invalid", "the \(source) is not percent-encoded UTF-8")
            }
            return (name, value)
        }
    }

    var names: [String] { fields.keys.sorted() }

    /// Empty for a field that was not sent.
    subscript(name: String) -> String { fields[name] ?? "" }
}
