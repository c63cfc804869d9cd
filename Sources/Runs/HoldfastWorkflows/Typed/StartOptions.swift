public import HoldfastAgents

/// How a run of a workflow is started.
public struct StartOptions: Sendable {
    /// Limits for the model calls of a run and of the runs below it. Nil sets no limit.
    public struct Budget: Sendable, Hashable {
        public var tokens: Int?
        /// In the currency of the models' prices.
        public var cost: Double?

        public init(tokens: Int? = nil, cost: Double? = nil) {
            self.tokens = tokens
            self.cost = cost
        }
    }

    /// 1 to 200 bytes. The same input under the same id starts a run only once. Nil chooses a random id.
    public var id: String?
    /// A name. Only one run of a thread is active at a time.
    public var thread: String?
    /// The policy for a start in a conversation that has an active run.
    public var policy: AgentRuns.ThreadPolicy
    /// The run begins so long after its start.
    public var delay: Duration?
    /// Names and values by which people find the run and its children.
    public var labels: [String: String]
    /// Values for the code and its steps. They are recorded, and children inherit them.
    public var context: [String: String]
    /// Like ``context``, but they are kept beside the journal, and are masked in the results of steps.
    public var secrets: [String: String]
    public var budget: Budget
    /// These come before the limits of the workflow.
    public var limits: RunLimits
    /// The person who starts the run.
    public var by: String

    public init(
        id: String? = nil, thread: String? = nil, policy: AgentRuns.ThreadPolicy = .reject, delay: Duration? = nil,
        labels: [String: String] = [:], context: [String: String] = [:], secrets: [String: String] = [:],
        budget: Budget = Budget(), limits: RunLimits = RunLimits(), by: String = ""
    ) {
        self.id = id
        self.thread = thread
        self.policy = policy
        self.delay = delay
        self.labels = labels
        self.context = context
        self.secrets = secrets
        self.budget = budget
        self.limits = limits
        self.by = by
    }
}

/// Printing the options must not show their secrets.
extension StartOptions: CustomReflectable {
    public var customMirror: Mirror {
        let children: KeyValuePairs<String, Any> = [
            "id": id as Any, "thread": thread as Any, "policy": policy, "delay": delay as Any, "labels": labels,
            "context": context, "secrets": secrets.keys.sorted(), "budget": budget, "limits": limits, "by": by,
        ]
        return Mirror(self, children: children, displayStyle: .struct)
    }
}

extension Workflow {
    /// Starts a run, which a worker executes.
    /// - Throws: `HoldfastAgents.RunError`, and what the encoder of `input` throws.
    @discardableResult
    public func start(
        _ input: Input, on runs: AgentRuns, options: StartOptions = StartOptions()
    ) async throws -> WorkflowHandle<Output> {
        let request: RunRequest = try request(input, options: options)
        return handle(
            try await runs.start(request, id: options.id, policy: options.policy, by: options.by).id, on: runs)
    }

    /// The handle of a run that exists already.
    public func handle(_ id: String, on runs: AgentRuns) -> WorkflowHandle<Output> {
        WorkflowHandle(id: id, runs: runs)
    }

    /// The request for a run, as `AgentRuns.schedule` needs it. It has no `id`, `policy` and `by`.
    /// - Throws: `RunError.invalid` for a budget that is not above 0, and what the encoder of `input` throws.
    public func request(_ input: Input, options: StartOptions = StartOptions()) throws -> RunRequest {
        let tokens: Double? = options.budget.tokens.map(Double.init)
        guard [tokens, options.budget.cost].allSatisfy({ $0.map { $0 > 0 && $0.isFinite } ?? true }) else {
            throw RunError.invalid("the tokens and the cost of a budget must be above 0")
        }
        var request = RunRequest(agent: name, input: try Stored.text(input), thread: options.thread)
        request.delay = options.delay
        request.labels = options.labels
        request.context = RunContext(options.context, secrets: options.secrets)
        request.budget = RunBudget(tokens: tokens, cost: options.budget.cost)
        request.limits = options.limits
        return request
    }
}
