import HoldfastRuntime

/// The identity of a server in one place of a lock cluster. A server supersedes those of its place with lower ones.
///
/// It is a text of decimal digits, so that scripts can compare it: a generation, a random number that orders the
/// servers of one generation, and a lineage. A server that restarts with its data keeps its lineage.
struct ServerID: Sendable, Hashable, Comparable {
    private static let generationDigits = 8
    private static let randomDigits = 12
    private static let lineageDigits = 6
    private static let digits = generationDigits + randomDigits + lineageDigits

    /// The identity of each server with which a cluster begins.
    static let original = ServerID(repeating: "0")
    /// Stands in a ``VoterView`` for a place without a voter. No server supersedes it.
    static let absent = ServerID(repeating: "9")

    let text: String

    /// Nil if the text has another form.
    init?(_ text: Substring) {
        guard text.utf8.count == Self.digits, text.allSatisfy({ $0.isASCII && $0.isNumber }) else { return nil }
        self.text = String(text)
    }

    /// A new identity above `latest`.
    /// - Parameter former: The identity in the server's own data; nil if the server is blank.
    init(after latest: ServerID, former: ServerID?, runtime: any Runtime) {
        func digits(_ number: UInt64, count: Int) -> String {
            String((String(repeating: "0", count: count) + String(number)).suffix(count))
        }
        let generation = (UInt64(latest.text.prefix(Self.generationDigits)) ?? 0) + 1
        text =
            digits(generation, count: Self.generationDigits) + digits(runtime.randomBits(), count: Self.randomDigits)
            + (former?.lineage ?? digits(runtime.randomBits(), count: Self.lineageDigits))
    }

    private init(repeating digit: Character) { text = String(repeating: digit, count: Self.digits) }

    var lineage: String { String(text.suffix(Self.lineageDigits)) }

    static func < (left: ServerID, right: ServerID) -> Bool { left.text < right.text }
}
