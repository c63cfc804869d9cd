/// The revisions of the Model Context Protocol that are spoken here.
enum Revision {
    /// Every request names its revision; there is no session.
    static let stateless = "2026-07-28"
    /// A session begins with `initialize`. The newest of these revisions comes first.
    static let withSession = ["2025-11-25", "2025-06-18", "2025-03-26", "2024-11-05"]
    static let all = [stateless] + withSession
}

/// The keys in `_meta` that each request of the stateless protocol has.
enum MetaKey {
    static let revision = "io.modelcontextprotocol/protocolVersion"
    static let client = "io.modelcontextprotocol/clientInfo"
    static let capabilities = "io.modelcontextprotocol/clientCapabilities"
    static let server = "io.modelcontextprotocol/serverInfo"
    /// Ours: the key of an agent's call, so that a repeated call is recognised.
    static let idempotency = "holdfast/idempotencyKey"
    /// Ours: true in the result of a failed call that had no effect.
    static let refused: String = "holdfast/refused"
}
