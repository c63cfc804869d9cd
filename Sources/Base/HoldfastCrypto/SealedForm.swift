/// How an encrypted value is written: a prefix, the id of its key, a colon, and then nonce, cipher text and tag.
package enum SealedForm: Sendable {
    /// The last part is in Base64. This form is for places whose clear values are JSON, or that need a text.
    case text
    /// This form is for places whose clear values may be any text. No text in UTF-8 begins with its first byte.
    case binary

    private static let textPrefix: [UInt8] = Array("hfenc:".utf8)
    private static let binaryPrefix: [UInt8] = [0xFF] + textPrefix

    private var prefix: [UInt8] { self == .text ? Self.textPrefix : Self.binaryPrefix }
    private var headerLength: Int { prefix.count + KeyRing.idLength + 1 }

    /// - Returns: nil if the value is in clear.
    package func keyID(of value: [UInt8]) -> String? {
        guard value.first == prefix[0], value.starts(with: prefix) else { return nil }
        return String(decoding: value.dropFirst(prefix.count).prefix(KeyRing.idLength), as: UTF8.self)
    }

    func value(keyID: String, body: [UInt8]) -> [UInt8] {
        prefix + Array("\(keyID):".utf8) + (self == .text ? Base64.encode(body) : body)
    }

    /// - Returns: nil if the value is cut, or is not in Base64.
    func body(of value: [UInt8]) -> [UInt8]? {
        guard value.count > headerLength, value[headerLength - 1] == UInt8(ascii: ":") else { return nil }
        let body: [UInt8] = Array(value[headerLength...])
        return self == .text ? Base64.decode(body) : body
    }
}
