package import HoldfastAgents

/// A session's action for its client. A chaos run records it apart from the store.
package enum BridgeActivity: Sendable {
    /// The store has acknowledged the start of this run.
    case accepted(run: String)
    /// The client is about to execute a call that must not be repeated.
    case unprotectedCall(ToolContext)
    /// The client begins to execute the code of this run.
    case entered(run: String)
    case left(run: String)
}
