import HoldfastAgents
import HoldfastWorkflows

/// The outages of models that a client asks itself.
extension BridgeSession {
    func verdictOnFailures(_ fields: Fields) -> JSONValue {
        let failures = (fields["failures"]?.array ?? []).map { json in
            let facts = Fields(json)
            var failure = ProviderFailure()
            failure.status = facts["status"]?.integer.map { Int(clamping: $0) }
            failure.body = facts["body"]?.string.map { (try? JSONValue(text: $0)) ?? .string($0) }
            failure.classes = json.texts("classes")
            failure.isDisconnected = facts.flag("disconnected")
            failure.hasBegun = facts.flag("begun")
            failure.isOwn = facts.flag("own")
            failure.count()
            return failure
        }
        guard fields.flag("probe") else { return .string(ProviderFailure.verdict(on: failures).rawValue) }
        let verdict: ProviderFailure.Verdict = failures.contains(where: \.showsOutageAsProbe) ? .outage : .final
        return .string(verdict.rawValue)
    }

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
