import Foundation
import HoldfastCrypto
import Testing

struct KeyRingTests {
    static let old = String(repeating: "0a", count: 32)
    static let new = Data(repeating: 0xFB, count: 32).base64EncodedString()

    @Test(arguments: [SealedForm.text, .binary], [0, 1, 2, 3, 1000])
    func theNewestKeyWritesAndAllKeysRead(form: SealedForm, size: Int) throws {
        let clear = [UInt8](repeating: 7, count: size)
        let both = KeySource("\(Self.old),\(Self.new)")
        let earlier = try #require(try KeySource(Self.old).ring()).seal(clear, for: .secrets, as: form)
        let ring = try #require(try both.ring())
        let later = ring.seal(clear, for: .secrets, as: form)
        #expect([earlier, later].map(form.keyID) == ring.ids)
        #expect(later != ring.seal(clear, for: .secrets, as: form))
        for value in [earlier, later, clear] { #expect(try both.open(value, for: .secrets, as: form) == clear) }
        #expect(throws: EncryptionError.missingKey(id: ring.newestID, hasOthers: true)) {
            try KeySource(Self.old).open(later, for: .secrets, as: form)
        }
        #expect(throws: EncryptionError.missingKey(id: ring.newestID, hasOthers: false)) {
            try KeySource(nil).open(later, for: .secrets, as: form)
        }
    }

    @Test(arguments: [SealedForm.text, .binary])
    func aValueThatWasChangedCutOrMovedDoesNotOpen(form: SealedForm) throws {
        let source = KeySource(Self.old)
        let value = try #require(try source.ring()).seal(Array("12345678".utf8), for: .stream(of: "a"), as: form)
        #expect(throws: EncryptionError.changed) { try source.open(value, for: .stream(of: "b"), as: form) }
        for place in 7..<value.count {
            var changed = value
            changed[place] ^= 1
            for other in [changed, Array(value[..<place])] {
                #expect(throws: EncryptionError.self) { try source.open(other, for: .stream(of: "a"), as: form) }
            }
        }
    }

    /// Another implementation of AES-256-GCM has made this value, with the nonce 0, 1, … 11.
    @Test func theStoredFormatStaysReadable() throws {
        let value = Array("hfenc:514c1441:AAECAwQFBgcICQoL7gDESM99PSMAfHxwWn67gK+r0rfv".utf8)
        #expect(try KeySource(Self.old).open(value, for: .secrets, as: .text) == Array("hello".utf8))
    }

    @Test func aFileIsReadAgainForAKeyThatItLacked() throws {
        let file = FileManager.default.temporaryDirectory.appending(path: "keys-\(UUID())")
        defer { try? FileManager.default.removeItem(at: file) }
        try Data("\u{FEFF}# 2025\r\n\(Self.old)\r\n".utf8).write(to: file)
        let source = KeySource(file.path)
        #expect(try source.ring()?.ids.count == 1)
        try Data("\(Self.old)\n\(Self.new) # 2026\n".utf8).write(to: file)
        let value = try #require(try KeySource(Self.new).ring()).seal([1], for: .secrets, as: .text)
        #expect(try source.open(value, for: .secrets, as: .text) == [1])
    }

    @Test(arguments: [String(old.dropLast()), "\(old),\(old.dropLast())", String(new.dropFirst())])
    func aKeyWithAMistakeIsRefusedAndNotRepeated(setting: String) {
        let error = #expect(throws: EncryptionError.self) { try KeySource(setting).ring() }
        #expect(error?.description.contains("32 bytes") == true)
        #expect(error?.description.contains(setting.suffix(8)) == false)
    }
}
