public import HoldfastAgents
public import HoldfastJobs

extension AgentRuns {
    /// Registers the handlers that execute runs of these workflows, and of agents. The workers with these handlers must
    /// serve `HoldfastAgents.AgentRuns.queue`.
    ///
    /// - Parameters:
    ///   - agent: Finds the agent for a run that is of none of these workflows.
    ///   - observe: Called at every step of every run, with the id of the run. It must not block.
    /// - Precondition: The names of the workflows differ. Call this once for `handlers`, and not
    ///   `HoldfastAgents.AgentRuns.serve(in:observe:agent:)`.
    public func serve<each Input, each Output>(
        in handlers: inout HandlerRegistry, workflows: repeat Workflow<each Input, each Output>,
        agent: @escaping Directory = { _ in nil },
        observe: @escaping @Sendable (String, AgentEvent) -> Void = { _, _ in }
    ) {
        var programs: [String: RunProgram] = [:]
        func add(_ name: String, _ program: RunProgram) {
            precondition(programs.updateValue(program, forKey: name) == nil, "there are two workflows named \(name)")
        }
        repeat add((each workflows).name, (each workflows).program)
        let known = programs
        let performer: Performers = { request in
            if let program = known[request.agent] { return .program(program) }
            return try await agent(request).map { .agent($0) }
        }
        serve(in: &handlers, names: Set(known.keys), keeps: true, observe: observe, performer: performer)
        handlers.needsWitness = lacksWitness
    }

    /// Starts a run of a workflow. The same input under the same id starts it only once, even after its end.
    ///
    /// - Parameters:
    ///   - id: 1 to 200 bytes. Nil chooses a random id.
    ///   - thread: A name. Only one run of a thread is active at a time.
    ///   - policy: What happens if the thread has an active run.
    /// - Throws: `HoldfastAgents.RunError`, and what the encoder of `input` throws.
    @discardableResult
    public func start<Input, Output>(
        _ workflow: Workflow<Input, Output>, _ input: Input, id: String? = nil, thread: String? = nil,
        policy: ThreadPolicy = .reject, by: String = ""
    ) async throws -> Started {
        try await start(
            workflow.name, try Stored.text(input), id: id, thread: thread, policy: policy, by: by)
    }

    /// Starts a run and executes it in this process until it is over or waits for a person. If the same input has
    /// started the run before, continues that run.
    ///
    /// The run survives the end of this process. Then the next call continues it, or a worker that serves
    /// `HoldfastAgents.AgentRuns.queue`.
    /// - Throws: `HoldfastAgents.RunError`, also `wrongState` while another process executes the run;
    ///   `CancellationError`.
    public func run<Input, Output>(
        _ workflow: Workflow<Input, Output>, _ input: Input, id: String? = nil, by: String = "",
        observe: @escaping @Sendable (AgentEvent) -> Void = { _ in }
    ) async throws -> RunInfo {
        let request = RunRequest(agent: workflow.name, input: try Stored.text(input))
        let begun = try await begin(request, id: id, policy: .reject, by: by)
        return try await perform(begun, observe: observe) { _ in .program(workflow.program) }
    }

    /// Continues a run of a workflow in this process, like ``run(_:_:id:by:observe:)``.
    public func resume<Input, Output>(
        _ run: String, _ workflow: Workflow<Input, Output>, observe: @escaping @Sendable (AgentEvent) -> Void = { _ in }
    ) async throws -> RunInfo {
        try await resume(run, observe: observe) { _ in .program(workflow.program) }
    }

    /// Executes the workflow's code against the journals of its runs that have not ended. It calls no step and changes
    /// nothing, so CI can run it before a deployment.
    /// - Returns: the reasons why this code would stop runs, by the ids of those runs.
    public func checkReplay<Input, Output>(of workflow: Workflow<Input, Output>) async throws -> [String: String] {
        var stopped: [String: String] = [:]
        for run in try await liveRuns(of: [workflow.name]) {
            stopped[run] = try await replay(run, try await wholeEntries(of: run), with: workflow.program)
        }
        return stopped
    }

    /// Waits for the result of a run.
    ///
    /// - Returns: nil if the run is not over after `patience`.
    /// - Throws: ``WorkflowFailure`` if the run did not complete; `HoldfastAgents.RunError`; `CancellationError`.
    public func result<Input, Output>(
        of run: String, _ workflow: Workflow<Input, Output>, patience: Duration
    ) async throws -> Output? {
        try await output(of: run, as: Output.self, timeout: patience)
    }

    func output<Output: Decodable>(of run: String, as type: Output.Type, timeout: Duration) async throws -> Output? {
        let info: RunInfo = try await wait(for: run, patience: timeout)
        guard info.status.isOver, let end = try await end(of: info.id) else { return nil }
        guard end.status == .completed else { throw WorkflowFailure(run: run, end: end) }
        return try Stored.input(end.text ?? "", as: Output.self)
    }
}

/// A run that ended without a result.
public struct WorkflowFailure: Error, Sendable, Hashable, CustomStringConvertible {
    public let run: String
    public let end: RunEnd

    public var description: String { "the run \(run) is \(end.status.rawValue): \(end.reason)" }
}
