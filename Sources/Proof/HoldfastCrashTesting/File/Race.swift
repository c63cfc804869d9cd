import HoldfastAgents
import HoldfastRaces

/// Two tasks that work on the same data at the same time.
struct Race: Sendable {
    struct Assignment: Sendable {
        /// Replaces `{task}` in the commands.
        let text: String
        /// What the model does for the task; empty for a program without a model.
        let calls: [Call]
    }

    struct Call: Sendable {
        let tool: String
        let isWrite: Bool
        var arguments: JSONValue = [:]
        /// The model leaves the call out if this does not hold.
        var condition: Condition?
        /// The name under which later calls find the result of a read.
        var name: String
        /// The form of a result in prose, such as `The balance is {cents}.`
        var form: Template?
    }

    let a: Assignment
    let b: Assignment
    /// The records of the stand-in services at the start of each run, by name.
    var data: [String: JSONValue] = [:]
    /// The shortest silence after which a task counts as waiting for the other.
    var patience: Duration = .milliseconds(200)

    subscript(racer: Racer) -> Assignment { racer == .a ? a : b }

    var calls: [Call] { a.calls + b.calls }

    /// All calls as a script, from which a stand-in MCP server learns the arguments of its tools.
    var script: ScriptedModel { ScriptedModel(turns: [.init(calls: calls.map { .init($0.tool, $0.arguments) })]) }
}
