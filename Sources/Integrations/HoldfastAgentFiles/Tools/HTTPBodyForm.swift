import HoldfastAgents

/// Writes the body of a request as its media type says.
enum HTTPBodyForm {
    static let type: String = "application/x-www-form-urlencoded"

    /// - Parameter style: How a field of a form is written, by its name.
    static func bytes(_ body: JSONValue, type: String, style: (String) -> QueryStyle?) -> [UInt8] {
        let type: String = type.lowercased()
        if type.hasPrefix(Self.type), let fields = body.object {
            // A form has no null. An empty value clears a field at Stripe and others.
            let pairs: [String] = fields.sorted { $0.key < $1.key }.flatMap { name, value in
                QueryStyle.pairs(name, value == .null ? "" : value, style(name))
            }
            return Array(pairs.joined(separator: "&").utf8)
        }
        if let text = body.string, !type.contains("json") { return Array(text.utf8) }
        return body.bytes
    }
}
