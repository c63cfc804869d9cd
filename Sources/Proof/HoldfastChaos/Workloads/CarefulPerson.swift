import HoldfastAgents
import HoldfastHistory

/// Answers the questions of runs, as somebody does who first looks whether the call had its effect.
struct CarefulPerson: Sendable {
    /// The result that the person gives to a call that has had its effect.
    static let result: String = "done"

    let runs: AgentRuns
    let effects: @Sendable () throws -> [OutsideEffects.Effect]
    let history: HistoryWriter
    /// Whether a call of this run may still take effect, so that a look would prove nothing yet.
    var isUnderWay: @Sendable (_ run: String) throws -> Bool = { _ in false }

    func answer() async throws {
        for approval in try await runs.approvals() where try !isUnderWay(approval.run) {
            let tool: String = approval.question.tool
            // The ledger is not outside: a transfer is made again under its key, which does no harm.
            let isDone: Bool = try effects().contains { $0.run == approval.run && $0.tool == tool }
            history.note(
                .witness, isDone ? HistoryFunction.settled : HistoryFunction.allowed,
                [.text(approval.run), .text(tool)])
            let decision: RunDecision = RunDecision(
                isDone ? .settle(result: .string(Self.result)) : .approve(arguments: nil), by: "person")
            do throws(RunError) { try await runs.decide(approval.id, asked: approval.asked, decision) } catch {
                // The run has ended meanwhile, or the store has forgotten the question. How the run ends is judged.
                switch error {
                case .wrongState, .notFound: break
                default: throw error
                }
            }
        }
    }
}
