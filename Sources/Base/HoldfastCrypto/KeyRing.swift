import COpenSSL
import HoldfastRuntime

/// Keys for AES-256-GCM. The last one encrypts, and all of them decrypt.
///
/// Each value has a random nonce of 96 bits. NIST SP 800-38D therefore allows one key to encrypt 2^32 values.
package final class KeyRing: Sendable {
    private struct Key: Sendable {
        let id: String
        let bytes: [UInt8]
        /// No key serves two algorithms, so the codes of words have one that derives from this one.
        let indexKey: [UInt8]

        init(_ bytes: [UInt8]) {
            self.bytes = bytes
            id = String(HMACSHA256.code(for: Array("id".utf8), key: bytes).hex.prefix(KeyRing.idLength))
            indexKey = HMACSHA256.code(for: Array("index".utf8), key: bytes)
        }
    }

    static let idLength: Int = 8
    private static let overhead: Int = Int(HF_NONCE_BYTES + HF_TAG_BYTES)

    private let keys: [Key]
    private let newest: Key
    /// The oldest comes first.
    package let ids: [String]

    /// Reads keys that are separated by line breaks, spaces or commas. A comment begins with `#`.
    /// - Parameter origin: Where the text is from, for messages.
    package init(_ text: String, origin: String) throws(EncryptionError) {
        var keys: [Key] = []
        for word in Self.words(in: text) {
            guard let bytes = Self.key(word) else {
                throw .badSetting(
                    "key \(keys.count + 1) of \(origin) is not 32 bytes in hexadecimal digits or Base64: make one "
                        + "with 'openssl rand -hex 32'")
            }
            keys.append(Key(bytes))
        }
        guard let newest = keys.last else {
            throw .badSetting("\(origin) has no key: make one with 'openssl rand -hex 32'")
        }
        self.keys = keys
        self.newest = newest
        ids = keys.map(\.id)
    }

    /// Leaves out the keys behind the one with this id. Nil if the ring lacks it.
    init?(_ ring: KeyRing, upTo id: String) {
        guard let index = ring.ids.firstIndex(of: id) else { return nil }
        keys = Array(ring.keys[...index])
        newest = ring.keys[index]
        ids = Array(ring.ids[...index])
    }

    package var newestID: String { newest.id }

    package func seal(_ bytes: [UInt8], for context: EncryptionContext, as form: SealedForm) -> [UInt8] {
        let size: Int = bytes.count + Self.overhead
        let body: [UInt8] = [UInt8](unsafeUninitializedCapacity: size) { sealed, count in
            let length: Int32 = Int32(context.text.utf8.count)
            guard hf_seal(newest.bytes, context.text, length, bytes, Int32(bytes.count), sealed.baseAddress) != 0 else {
                preconditionFailure("libcrypto has no AES-256-GCM by the system's configuration, or no random numbers")
            }
            count = size
        }
        return form.value(keyID: newest.id, body: body)
    }

    package func sealedText(_ bytes: [UInt8], for context: EncryptionContext) -> String {
        String(decoding: seal(bytes, for: context, as: .text), as: UTF8.self)
    }

    func open(
        _ value: [UInt8], keyID: String, for context: EncryptionContext, as form: SealedForm
    ) throws(EncryptionError) -> [UInt8] {
        guard let key = keys.first(where: { $0.id == keyID }) else { throw .missingKey(id: keyID, hasOthers: true) }
        guard let body = form.body(of: value), body.count >= Self.overhead else { throw .changed }
        let size: Int = body.count - Self.overhead
        var isAuthentic: Bool = false
        let bytes: [UInt8] = [UInt8](unsafeUninitializedCapacity: size + 1) { bytes, count in
            let length: Int32 = Int32(context.text.utf8.count)
            isAuthentic = hf_open(key.bytes, context.text, length, body, Int32(size), bytes.baseAddress) != 0
            count = isAuthentic ? size : 0
        }
        guard isAuthentic else { throw .changed }
        return bytes
    }

    /// The code that stands for a word in an index. Only the holder of the newest key can compute it.
    package func code(of word: String) -> String { Self.code(of: word, newest) }

    /// The codes under which any of the keys may have put a word into an index.
    package func codes(of word: String) -> [String] { keys.map { Self.code(of: word, $0) } }

    private static func code(of word: String, _ key: Key) -> String {
        Array(HMACSHA256.code(for: Array(word.utf8), key: key.indexKey).prefix(8)).hex
    }

    static func words(in text: String) -> [Substring] {
        text.split(whereSeparator: \.isNewline).flatMap { line in
            line.prefix { $0 != "#" }.split { $0.isWhitespace || $0 == "," }
        }
    }

    /// - Returns: nil if the word is no key.
    static func key(_ word: Substring) -> [UInt8]? {
        let bytes = [UInt8](hex: word) ?? Base64.decode(Array(word.utf8))
        return bytes?.count == Int(HF_KEY_BYTES) ? bytes : nil
    }
}
