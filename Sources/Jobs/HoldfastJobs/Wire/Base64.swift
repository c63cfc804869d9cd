/// Base64 by RFC 4648, with padding. RQ encodes the values in result streams like this.
enum Base64 {
    private static let alphabet = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".utf8)

    /// For the short values that jobs return, Foundation's encoder takes several times as long.
    static func encode(_ bytes: [UInt8]) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: (bytes.count + 2) / 3 * 4) { out, count in
            var at = 0
            while at < bytes.count {
                let second = at + 1 < bytes.count ? bytes[at + 1] : 0
                let third = at + 2 < bytes.count ? bytes[at + 2] : 0
                let bits = Int(bytes[at]) << 16 | Int(second) << 8 | Int(third)
                out[count] = alphabet[bits >> 18]
                out[count + 1] = alphabet[bits >> 12 & 63]
                out[count + 2] = at + 1 < bytes.count ? alphabet[bits >> 6 & 63] : UInt8(ascii: "=")
                out[count + 3] = at + 2 < bytes.count ? alphabet[bits & 63] : UInt8(ascii: "=")
                at += 3
                count += 4
            }
        }
    }
}
