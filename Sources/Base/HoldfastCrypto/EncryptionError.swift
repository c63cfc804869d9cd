/// Why a value cannot be encrypted or decrypted. No message has a part of a key.
package enum EncryptionError: Error, Sendable, Hashable, CustomStringConvertible {
    /// The setting names no usable keys. The text says why.
    case badSetting(String)
    /// The process lacks the key with this id.
    case missingKey(id: String, hasOthers: Bool)
    case changed

    package var description: String {
        switch self {
        case .badSetting(let reason): reason
        case .missingKey(let id, hasOthers: true):
            "the data are encrypted with the key \(id), which is not among the keys of this process: add it to "
                + KeySource.variable
        case .missingKey(let id, hasOthers: false):
            "the data are encrypted with the key \(id), and this process has no keys: set \(KeySource.variable)"
        case .changed: "an encrypted value was changed after it was written, so it cannot be decrypted"
        }
    }
}
