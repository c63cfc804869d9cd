import HoldfastCrypto
import Testing

@testable import HoldfastFencing

@Suite struct PortableSHA256Tests {
    /// Earlier releases have stored long idempotency keys under libcrypto's digest.
    @Test func itEqualsLibcryptoAtEachLengthOfThePadding() {
        for length in 0...130 {
            let text = String(repeating: "a", count: length)
            #expect(PortableSHA256.hex(of: text) == SHA256.hex(of: text.utf8))
            #expect(PortableSHA256.hex(of: "é\(text)") == SHA256.hex(of: "é\(text)".utf8))
        }
    }
}
