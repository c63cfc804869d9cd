import HoldfastRuntime

/// The identity of a server in one place of a lock cluster. A server supersedes those of its place with lower ones.
///
/// It is a text of decimal digits, so that scripts can compare it: a generation, a random number that orders the
/// servers of one generation, and a lineage. A server that restarts with its data keeps its lineage,
/// and its generation too if the data are complete.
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
        let generation = (UInt64(latest.text.prefix(Self.generationDigits)) ?? 0) + 1
        text =
            Self.digits(generation, count: Self.generationDigits)
            + Self.digits(runtime.randomBits(), count: Self.randomDigits)
            + (former?.lineage ?? Self.digits(runtime.randomBits(), count: Self.lineageDigits))
    }

    /// The identity of a server that has restarted with complete data. A copy of its disk gets another one, so one of
    /// two twins is superseded. The step is too small to pass a rival of its generation, and every successor is of a
    /// later one. So the server may vote before the other nodes know of it.
    init(restarting former: ServerID, runtime: any Runtime) {
        let number = UInt64(former.text.dropFirst(Self.generationDigits).prefix(Self.randomDigits)) ?? 0
        let next = min(number + 1 + runtime.randomBits() % 1_000_000, 999_999_999_999)
        text = former.text.prefix(Self.generationDigits) + Self.digits(next, count: Self.randomDigits) + former.lineage
    }

    private static func digits(_ number: UInt64, count: Int) -> String {
        String((String(repeating: "0", count: count) + String(number)).suffix(count))
    }

    private init(repeating digit: Character) { text = String(repeating: digit, count: Self.digits) }

    var lineage: String { String(text.suffix(Self.lineageDigits)) }

    static func < (left: ServerID, right: ServerID) -> Bool { left.text < right.text }
}
