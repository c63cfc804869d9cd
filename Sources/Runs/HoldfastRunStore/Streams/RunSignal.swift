/// A message to those who watch a run. It may be lost.
package enum RunSignal: Sendable, Hashable {
    /// The journal has new entries.
    case news
    /// The run's stream has these new entries.
    case streamed([StreamEntry])
    /// Why the run does not go on.
    case delay(String)

    /// Begins every message that is not empty. Entries of the stream have it twice.
    private static let mark: UInt8 = 0x1E

    package init(_ bytes: [UInt8], of run: String, _ cipher: StoreCipher) {
        if bytes.first != Self.mark {
            self = .news
        } else if bytes.starts(with: [Self.mark, Self.mark]) {
            // A reader that cannot decrypt them asks the store, and learns the reason there.
            self = (try? StreamEntry.all(in: bytes[2...], of: run, cipher)).map(RunSignal.streamed) ?? .news
        } else {
            self = .delay(String(decoding: bytes[1...], as: UTF8.self))
        }
    }

    static func bytes(ofDelay reason: String) -> [UInt8] { [mark] + Array(reason.utf8) }
}
