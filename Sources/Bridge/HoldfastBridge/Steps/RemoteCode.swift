import HoldfastAgents
import HoldfastWorkflows

/// A client's description of one workflow's code.
struct RemoteCode: Sendable {
    let kind: RunKind
    let formerModules: [String]

    /// - Parameter described: The object `kind`, if the client has sent one.
    init(_ described: JSONValue?, keepsCheckpoints: Bool) throws(BridgeError) {
        let fields: Fields = Fields(described ?? [:])
        kind = try fields.kind(keepsCheckpoints: keepsCheckpoints)
        formerModules = try fields.texts("moved_from")
    }
}
