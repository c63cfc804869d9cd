/// A node's message that it has granted a ``StandingRequest``: four lines with the ticket, the owner value, the token,
/// and the run id of the incarnation that stored the request.
struct NodeGrant: Sendable, Equatable {
    let ticket: LockTicket
    let owner: String
    let token: FencingToken
    let runID: String
}

extension NodeGrant {
    /// Nil for another message.
    init?(message: [UInt8]) {
        let lines: [String] = message.split(separator: UInt8(ascii: "\n")).map { String(decoding: $0, as: UTF8.self) }
        guard lines.count == 4, let token = Int64(lines[2]) else { return nil }
        self.init(
            ticket: LockTicket(text: lines[0]), owner: lines[1], token: FencingToken(rawValue: token), runID: lines[3])
    }
}
