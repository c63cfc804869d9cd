/// How many runs of an agent all workers together execute at once. The others wait without a worker, oldest first.
///
/// A run that waits for a person, a job or another run does not count.
public struct RunConcurrency: Sendable, Hashable {
    /// For all runs of the agent. Nil sets no limit.
    public var runs: Int?
    /// For the runs that have the same value under this name in their context, such as `["customer": 2]`.
    public var perContext: [String: Int]

    public init(runs: Int? = nil, perContext: [String: Int] = [:]) {
        self.runs = runs
        self.perContext = perContext
    }

    /// One limit, with the runs that share it.
    package struct Gate: Sendable {
        package let name: String
        package let limit: Int
        /// For people.
        package let subject: String
    }

    /// The agent's gate comes last. So only as many runs of one customer stand in its line as may be executed, and
    /// they cannot starve those of another.
    package func gates(of request: RunRequest) -> [Gate] {
        let own: [Gate] = perContext.sorted { $0.key < $1.key }.compactMap { name, limit in
            request.context.values[name].map { value in
                Gate(
                    name: "\(request.agent):\(name):\(RunNames.digest(value).prefix(32))", limit: max(1, limit),
                    subject: "this \(name)")
            }
        }
        return own + (runs.map { [Gate(name: request.agent, limit: max(1, $0), subject: "the agent")] } ?? [])
    }

    /// Is the same for the runs that share all limits for their context.
    package func customer(of request: RunRequest) -> String {
        RunConcurrency(perContext: perContext).gates(of: request).map(\.name).joined(separator: " ")
    }
}
