import Foundation
import HoldfastRuntime
import Synchronization

/// The setting that names a process's keys: the path of a file that has them, or the keys themselves.
package struct KeySource: Sendable {
    package static let variable: String = "HOLDFAST_ENCRYPTION_KEYS"
    private static let largestFile: Int = 64 << 10
    private static let loaded: Mutex<[String: KeyRing]> = Mutex([:])

    private let setting: String?

    package init(_ setting: String?) { self.setting = setting?.isEmpty == false ? setting : nil }

    /// The keys as this process has last read them. Nil if it has no setting.
    package func ring() throws(EncryptionError) -> KeyRing? {
        guard let setting else { return nil }
        if let known = Self.loaded.withLock({ $0[setting] }) { return known }
        return try Self.load(setting)
    }

    /// Reads the file again, because another process has used a key that was not in it. If the file cannot be read
    /// now, the keys stay as they were.
    package func reloadedRing() throws(EncryptionError) -> KeyRing? {
        if let setting, let ring = try? Self.load(setting) { return ring }
        return try ring()
    }

    /// Sets the keys behind this one aside until the next reload, so that this one encrypts. Nil if the ring lacks it.
    package func limit(_ ring: KeyRing, upTo id: String) -> KeyRing? {
        guard let setting, let limited = KeyRing(ring, upTo: id) else { return nil }
        Self.loaded.withLock { $0[setting] = limited }
        return limited
    }

    /// Decrypts a value. One that is in clear is returned as it is.
    package func open(_ value: [UInt8], for context: EncryptionContext, as form: SealedForm) throws(EncryptionError)
        -> [UInt8]
    {
        guard let id = form.keyID(of: value) else { return value }
        var ring: KeyRing? = try ring()
        if ring?.ids.contains(id) == false { ring = try reloadedRing() }
        guard let ring else { throw .missingKey(id: id, hasOthers: false) }
        return try ring.open(value, keyID: id, for: context, as: form)
    }

    private static func load(_ setting: String) throws(EncryptionError) -> KeyRing {
        let hasKeys: Bool = KeyRing.words(in: setting).contains { KeyRing.key($0) != nil }
        let ring: KeyRing =
            hasKeys
            ? try KeyRing(setting, origin: variable)
            : try KeyRing(try contents(of: setting), origin: "the file \(setting)")
        loaded.withLock { $0[setting] = ring }
        return ring
    }

    private static func contents(of path: String) throws(EncryptionError) -> String {
        guard let file = FileHandle(forReadingAtPath: path) else {
            // It may be a key with a mistake in it, so the message does not repeat it.
            throw .badSetting(
                "\(variable) names no file that can be read, and is no key: a key has 32 bytes in hexadecimal digits "
                    + "or Base64")
        }
        defer { try? file.close() }
        let data: Data
        do { data = try file.read(upToCount: largestFile + 1) ?? Data() } catch {
            throw .badSetting("the key file \(path) cannot be read")
        }
        guard data.count <= largestFile else {
            throw .badSetting("the key file \(path) has more than \(largestFile) bytes")
        }
        do { return try String(given: data) } catch { throw .badSetting("the key file \(path), \(error)") }
    }
}
