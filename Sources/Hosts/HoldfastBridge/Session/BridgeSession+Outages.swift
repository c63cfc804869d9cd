import HoldfastAgents

/// The outages of models that a client asks itself.
extension BridgeSession {
    /// - Returns: the whole seconds to wait before the next request, or null if the run should fail.
    func outagePause(_ fields: Fields) throws(BridgeError) -> JSONValue {
        let pauses: Int = Int(clamping: try fields.integer("pauses"))
        let waited: Duration = try fields.span("waited") ?? .zero
        let retryAfter: Duration? = try fields.span("retry_after")
        let outage: ModelOutage = ModelOutage(pauses: pauses, waited: waited)
        guard let pause = outage.pause(retryAfter: retryAfter, limit: ModelOutage.usualLimit) else { return .null }
        let (seconds, attoseconds): (Int64, Int64) = pause.components
        return .integer(attoseconds > 0 ? seconds + 1 : seconds)
    }
}
