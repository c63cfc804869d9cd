import HoldfastLocks

/// The HTTP header fields of fenced requests and their responses.
package enum FencingHeaders {
    /// In a request: its token. In a response: the token of the first write, or the refused token.
    package static let token = "Fencing-Token"
    /// The fence that refused a token.
    package static let fence = "Fencing-Fence"
    /// The sequence number of a write.
    package static let sequence = "Fencing-Sequence"
    /// The idempotency key, as in draft-ietf-httpapi-idempotency-key-header.
    package static let key = "Idempotency-Key"
    /// `true` if the response repeats an earlier one.
    package static let replayed = "Idempotent-Replayed"
}

extension FencingToken {
    /// A token as a header has it: digits, nothing else.
    package init?(headerText: String) {
        guard !headerText.isEmpty, headerText.utf8.count <= 16, headerText.utf8.allSatisfy({ (48...57).contains($0) }),
            let number = Int64(headerText), (1...Self.maximum.rawValue).contains(number)
        else { return nil }
        self.init(rawValue: number)
    }
}
