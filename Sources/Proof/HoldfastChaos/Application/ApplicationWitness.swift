package import HoldfastAgents
import HoldfastHistory
import HoldfastProcess
package import HoldfastRuntime

/// The part of a chaos run inside a process of a user's application. It records what the process does, apart from the
/// store, and stops the process at the points that the run orders.
package struct ApplicationWitness: Sendable {
    static let runVariable: String = "HOLDFAST_CHAOS_RUN"
    static let processVariable: String = "HOLDFAST_CHAOS_PROCESS"

    package let runtime: any Runtime
    private let history: HistoryWriter

    /// Nil unless a chaos run has started this process.
    package static func ofThisProcess() throws -> ApplicationWitness? {
        guard let run = Environment.variable(runVariable), let name = Environment.variable(processVariable) else {
            return nil
        }
        // Observations need no process numbers, so all processes of one command can share a file.
        return ApplicationWitness(
            runtime: ChaosRuntime(orders: ChaosOrders(directory: "\(run)/orders"), process: name),
            history: try HistoryWriter(path: "\(run)/history/\(name).jsonl", client: name, number: 0))
    }

    package func accepted(_ run: String) { history.note(.witness, HistoryFunction.admitted, [.text(run)]) }

    package func began(_ call: ToolContext) {
        let place: CallPlace = CallPlace(step: call.step, index: call.index)
        history.note(.witness, HistoryFunction.began, [.text(call.runID), .text("\(place)")])
    }

    package func granted(_ lock: String, token: Int64) {
        history.note(.witness, HistoryFunction.granted, [.text(lock), .number(token)])
    }
}
