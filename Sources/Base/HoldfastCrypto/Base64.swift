import COpenSSL

/// Base64 by RFC 4648, with padding. For the short values that jobs return, Foundation takes several times as long.
package enum Base64 {
    package static func encode(_ bytes: [UInt8]) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: (bytes.count + 2) / 3 * 4 + 1) { text, count in
            count = Int(hf_base64_encode(bytes, Int32(bytes.count), text.baseAddress))
        }
    }

    /// - Returns: nil if the text is empty, or is not in Base64.
    static func decode(_ text: [UInt8]) -> [UInt8]? {
        let bytes = [UInt8](unsafeUninitializedCapacity: text.count) { bytes, count in
            count = max(0, Int(hf_base64_decode(text, Int32(text.count), bytes.baseAddress)))
        }
        return bytes.isEmpty ? nil : bytes
    }
}
