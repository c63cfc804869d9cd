/// The points of an agent's run at which chaos tests can stop or kill the process.
package enum AgentPoint {
    /// The model has asked for a call, and the call has not begun.
    package static let decided = "agent.decided"
    /// The call has taken effect, and its outcome is not recorded yet.
    package static let effected = "agent.effected"
}
