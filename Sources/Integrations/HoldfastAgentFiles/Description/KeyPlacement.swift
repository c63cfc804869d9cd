import HoldfastAgents

/// Where a request carries its idempotency key, for a server that does not read the header `Idempotency-Key`.
struct KeyPlacement: Codable, Sendable, Hashable {
    /// A digest of this many hexadecimal digits has 80 bits.
    static let shortest: Int = 20

    var header: String?
    /// In the body, or in the query if there is no body.
    var field: String?
    var maxLength: Int?

    enum CodingKeys: String, CodingKey {
        case header, field
        case maxLength = "max_length"
    }

    /// The key as it is, or its digest if it is too long or has characters that servers refuse.
    func key(of call: ToolContext) -> String {
        let (key, limit): (String, Int) = (call.idempotencyKey, maxLength ?? 255)
        if key.utf8.count <= limit, key.wholeMatch(of: /[A-Za-z0-9:_.\-]+/) != nil { return key }
        return String(call.keyDigest.prefix(limit))
    }

    /// Whether APIs use this name of a header or a field for the key.
    static func isUsualName(_ name: String) -> Bool {
        name.lowercased().wholeMatch(of: /(.*[-_])?idempotenc[ey][-_]?(key|token)|paypal-request-id/) != nil
    }
}
