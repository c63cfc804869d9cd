public import HoldfastAgents
import HoldfastRedis
import HoldfastRuntime
public import HoldfastWorkflows

/// Starts and events that happen if the transaction commits, and then once. ``Database/relay()`` sends them.
extension Transaction {
    /// Starts a run of a workflow after the commit, like ``start(_:id:policy:)``.
    @discardableResult
    public func start<Input, Output>(
        _ workflow: Workflow<Input, Output>, _ input: Input, id: String? = nil
    ) async throws -> String {
        let json = try JSONValue(recording: input)
        return try await start(RunRequest(agent: workflow.name, input: json.string ?? json.text), id: id)
    }

    /// Starts a run after the commit, and returns its id. A run that a step starts gets the context values of the
    /// step's run, and the label `starter` with that run's id.
    ///
    /// - Parameters:
    ///   - request: It must have no secrets, settings or attachments. Its delay counts from this call.
    ///   - id: Nil chooses a random id.
    ///   - policy: What happens if the request's thread has an active run.
    @discardableResult
    public func start(
        _ request: RunRequest, id: String? = nil, policy: AgentRuns.ThreadPolicy = .reject
    ) async throws -> String {
        var request: RunRequest = request
        request.startedIn = step?.startingCall ?? StartingCall.current
        if let step {
            request.context.values.merge(step.values.values) { own, _ in own }
            if request.labels.count < RunLabels.most { request.labels.merge(["starter": step.runID]) { own, _ in own } }
        }
        let id: String = id ?? outbox.runs.client.runtime.randomHex(bytes: 16)
        try await add(try OutboxRequest(starting: request, id: id, policy: policy))
        step?.reportedStarts?.add(id)
        return id
    }

    /// Sends an event to a run after the commit.
    /// - Parameter key: Only the first event with this name and key counts. Nil chooses a random key.
    public func send(
        _ name: String, _ data: some Encodable = JSONValue.null, to run: String, key: String? = nil
    ) async throws {
        let key: String = key ?? outbox.runs.client.runtime.randomHex(bytes: 16)
        try await add(try OutboxRequest(sending: name, JSONValue(recording: data), to: run, key: key))
    }

    private func add(_ request: OutboxRequest) async throws {
        try await execute(
            "INSERT INTO holdfast.outbox (operation, request) VALUES (\(request.operation), \(request.text))")
        try await outbox.look(in: self)
    }
}
