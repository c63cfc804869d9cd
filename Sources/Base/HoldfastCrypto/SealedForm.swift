import COpenSSL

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
        prefix + Array("\(keyID):".utf8) + (self == .text ? Self.base64(body) : body)
    }

    /// - Returns: nil if the value is cut, or is not in Base64.
    func body(of value: [UInt8]) -> [UInt8]? {
        guard value.count > headerLength, value[headerLength - 1] == UInt8(ascii: ":") else { return nil }
        let body: [UInt8] = Array(value[headerLength...])
        return self == .text ? Self.bytes(base64: body) : body
    }

    private static func base64(_ bytes: [UInt8]) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: (bytes.count + 2) / 3 * 4 + 1) { text, count in
            count = Int(hf_base64_encode(bytes, Int32(bytes.count), text.baseAddress))
        }
    }

    static func bytes(base64 text: [UInt8]) -> [UInt8]? {
        let bytes: [UInt8] = [UInt8](unsafeUninitializedCapacity: text.count) { bytes, count in
            count = max(0, Int(hf_base64_decode(text, Int32(text.count), bytes.baseAddress)))
        }
        return bytes.isEmpty ? nil : bytes
    }
}
