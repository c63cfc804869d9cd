import HoldfastAgents
import HoldfastHistory

/// Answers the questions of runs, as somebody does who first looks whether the call had its effect.
struct CarefulPerson: Sendable {
    let runs: AgentRuns
    let outside: OutsideEffects
    let history: HistoryWriter

    func answer() async throws {
        for approval in try await runs.approvals() {
            let tool: String = approval.question.tool
            // The ledger is not outside: a transfer is made again under its key, which does no harm.
            let isDone: Bool = try outside.all().contains { $0.run == approval.run && $0.tool == tool }
            history.note(
                .witness, isDone ? HistoryFunction.settled : HistoryFunction.allowed,
                [.text(approval.run), .text(tool)])
            let decision = RunDecision(isDone ? .settle(result: "done") : .approve(arguments: nil), by: "person")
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
