public import HoldfastAgents

extension WorkflowRun {
    /// Starts a run of another workflow, and waits for its output without a worker. A worker must serve that workflow.
    /// Cancelling this run or the calling task cancels the child.
    ///
    /// - Parameter options: Its labels, context and secrets add to those of this run. The child gets its id from the
    ///   step, and has no thread.
    /// - Throws: ``StepFailure`` if the child fails; ``WorkflowPause``; `RunError.invalid` for an `id` or a `thread`.
    @discardableResult
    public func child<Input, Output>(
        _ workflow: Workflow<Input, Output>, _ input: Input, options: StartOptions = StartOptions()
    ) async throws -> Output {
        try await result(of: try step(for: workflow, input, options))
    }

    /// A child that is undone as a whole if it has completed, and this run fails or is cancelled later. A child that
    /// does not complete undoes its own steps.
    /// - Parameters:
    ///   - undoEffect: What happens if `undo` is executed twice.
    ///   - undo: Gets the child's output. It is a step of this run.
    @discardableResult
    public func child<Input, Output>(
        _ workflow: Workflow<Input, Output>, _ input: Input, options: StartOptions = StartOptions(),
        undoEffect: ToolEffect = .unprotected(onUnknown: .askHuman),
        undo: @escaping @Sendable (Output, ToolContext) async throws -> Void
    ) async throws -> Output {
        var step = Step<String>(try self.step(for: workflow, input, options))
        step.setUndo(undoEffect, limits: StepLimits()) { text, context in
            let output: Output
            do { output = try Stored.input(text, as: Output.self) } catch {
                throw ToolError.refused("the recorded result of \(workflow.name) is no \(Output.self): \(error)")
            }
            try await undo(output, context)
        }
        return try await result(of: step.order)
    }

    private func step<Input, Output>(
        for workflow: Workflow<Input, Output>, _ input: Input, _ options: StartOptions
    ) throws -> StepOrder {
        guard options.id == nil, options.thread == nil else {
            throw RunError.invalid("the child \(workflow.name) can have no id and no thread: use labels to find it")
        }
        let request: RunRequest = try workflow.request(input, options: options)
        let tool = AnyTool.child(
            name: workflow.name, description: workflow.name, input: .string(), like: request, runs: environment.runs)
        var order = StepOrder(tool, ["input": .string(request.input)])
        order.accept(earlier: (try? JSONValue(encoding: input)).map { ["input": .string($0.string ?? $0.text)] })
        return order
    }

    private func result<Output: Codable & Sendable>(of order: StepOrder) async throws -> Output {
        try value(await perform([order])[0].get(), of: order) {
            try Stored.input($0.string ?? $0.text, as: Output.self)
        }
    }

    /// Waits without a worker for the next event of this kind, and returns its data.
    /// - Throws: ``WorkflowPause``; `RunError.invalid` if the data is no `Payload`. The event is then used up.
    public func receive<Payload>(_ event: WorkflowEvent<Payload>) async throws -> Payload {
        guard let payload = try await receive(event.name, as: Payload.self) else {
            preconditionFailure("a wait without a timeout ends with its event")
        }
        return payload
    }

    /// Like ``receive(_:)``, but returns nil after the timeout.
    public func receive<Payload>(_ event: WorkflowEvent<Payload>, timeout: Duration) async throws -> Payload? {
        try await receive(event.name, as: Payload.self, timeout: timeout)
    }

    /// Waits without a worker for the next request of this kind, and replies with what `handler` returns.
    ///
    /// The sender gets a refusal if `handler` throws ``RequestRefusal``, or if its data is no `Payload`.
    /// - Parameter handler: Is code of the workflow, so it may make steps.
    /// - Returns: the reply, or nil after a refusal.
    @discardableResult
    public func answer<Payload, Reply>(
        _ request: WorkflowRequest<Payload, Reply>, _ handler: (Payload) async throws -> Reply
    ) async throws -> Reply? {
        guard let event = try await nextEvent([request.name]) else {
            preconditionFailure("a wait without a timeout ends with its event")
        }
        guard event.request.map(environment.unfitRequests.contains) != true,
            let payload = try? event.data.restored(as: Payload.self)
        else {
            let reason = "the data of \(request.name) is no \(Payload.self)"
            try await send(.refused(reason: reason), to: event, refusesData: true)
            return nil
        }
        do {
            let value: Reply = try await handler(payload)
            try await reply(to: event, with: value)
            return value
        } catch let refusal as RequestRefusal {
            try await refuse(event, because: refusal.reason)
            return nil
        }
    }

    /// Makes a value of up to 512 KiB the newest one of its name; see ``WorkflowHandle/value(_:timeout:)``.
    public func publish<Value>(_ name: PublishedValue<Value>, _ value: Value) async throws {
        try await publish(name.name, value)
    }
}
