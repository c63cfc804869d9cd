/// A waiter's entry in the lines of the nodes. All nodes order tickets alike: by the rank that the waiter has drawn
/// from a majority, then by their text (the bakery algorithm: Lamport, 1974).
///
/// The text is `r` for a reader or `w`, the channel on which the client is woken, a tab, a number that tells the
/// client's tickets apart, a tab, and the client's label.
struct LockTicket: Sendable, Hashable {
    /// How often a waiter renews its ticket. It then also learns of a release whose message was lost.
    static let renewal: Duration = .milliseconds(500)
    /// How long the nodes keep the rank of a waiter that may come back; see ``LockRequest/waiter``.
    static let rankLifetime: Duration = .seconds(300)

    let text: String

    init(text: String) { self.text = text }

    init(_ mode: LockMode, channel: String, number: Int, label: String) {
        text = "\(mode == .shared ? "r" : "w")\(channel)\t\(number)\t\(label)"
    }

    var mode: LockMode { text.utf8.first == UInt8(ascii: "r") ? .shared : .exclusive }

    /// Nil if the client has none.
    var label: String? {
        let last = text.utf8.split(separator: UInt8(ascii: "\t"), omittingEmptySubsequences: false).last
        return last.flatMap { $0.isEmpty ? nil : String($0) }
    }
}
