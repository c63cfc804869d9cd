import HoldfastAgents
import HoldfastLocks
import HoldfastRuntime
import HoldfastWorkflows

/// Functions that the client cannot stop, so that they may run on after their attempt was aborted.
extension BridgeSession {
    /// That of a tool's locks.
    static let longestPause: Duration = .seconds(10)
    /// A function can return before the question about it is recorded.
    private static let questionDelay: Duration = .seconds(2)
    /// Stands in the journal in place of a person.
    private static let lateResult: String = "the late result of the call"

    /// Keeps the locks of an attempt until the client stops this request, also if the attempt ends before.
    func keepLocks(_ request: OpenRequest) async throws -> JSONValue {
        let ended: BridgeError = BridgeError(.leaseLost, "the attempt has ended, so its function must not begin")
        guard let call = peer.openCall(try request.fields.integer("call")) else { throw ended }
        guard let lease = call.context.keptLease else { return .null }
        guard lease.keep() else { throw ended }
        request.hold(for: Self.longestPause)
        peer.tell("held", to: request.id)
        await request.stopped()
        await lease.letGo()
        return .null
    }

    /// Answers the question about an aborted attempt with the result that its function has returned after all.
    /// - Returns: whether there was such a question.
    func settleLate(_ fields: Fields) async throws -> Bool {
        guard let call = peer.takeAbortedCall(try fields.integer("call")), call.effect != .pure else { return false }
        let runs: AgentRuns = try await servers.runs()
        // Other calls are usually repeated, and the next attempt must not wait here.
        let isExpected: Bool = call.effect == .unprotected(onUnknown: .askHuman)
        let deadline: Instant = runtime.now.advanced(by: isExpected ? Self.questionDelay : .zero)
        while true {
            if let open = try await runs.approvals(of: call.context.runID, limit: 1000).first(where: call.isSubject) {
                let result: JSONValue = SecretMask(context: call.context.values).masked(fields["result"] ?? .null)
                try await runs.decide(
                    open.id, asked: open.asked, RunDecision(.settle(result: result), by: Self.lateResult))
                return true
            }
            if runtime.now >= deadline { return false }
            try await runtime.sleep(for: .milliseconds(50))
        }
    }
}

extension Peer.Call {
    /// A person may have had the call repeated with other arguments, of which this result says nothing.
    fileprivate func isSubject(of approval: RunApproval) -> Bool {
        guard case .unknownOutcome = approval.question.reason else { return false }
        let id = "\(context.runID):\(context.step):\(context.index)"
        return approval.call == id && approval.question.arguments.text == arguments.text
    }
}
