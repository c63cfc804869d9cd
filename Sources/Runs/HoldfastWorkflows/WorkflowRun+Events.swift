public import HoldfastAgents

extension WorkflowRun {
    /// Adds a piece of text to the run's stream, without waiting for the store. A replay does not repeat it.
    ///
    /// Call this between steps. Inside a step it does the same as `ToolContext.emit(text:)`.
    public func emit(text: String) { environment.output.emit(text: text) }

    /// Adds an event of your own to the run's stream, like ``emit(text:)``.
    /// - Throws: `RunError.invalid` unless the name has 1 to 100 bytes, and the data at most 64 KiB.
    public func emit(_ name: String, _ data: JSONValue = .null) throws(RunError) {
        try environment.output.emit(name, data)
    }

    /// Waits without a worker for the next event with this name; see `AgentRuns.send`. An event that came earlier has
    /// been kept.
    ///
    /// - Parameter timeout: How long to wait. Nil sets no limit.
    /// - Returns: the event's data, or nil after the timeout.
    /// - Throws: ``WorkflowPause``; `RunError.invalid` if the data is no `Value`. The event is then used up.
    public func receive<Value: Decodable>(
        _ name: String, as type: Value.Type = Value.self, timeout: Duration? = nil
    ) async throws -> Value? {
        guard let data = try await perform([.receive(name, timeout: timeout)])[0].get()["data"] else { return nil }
        do { return try data.restored() as Value } catch {
            throw RunError.invalid("the data of the event \(name) is no \(Value.self): \(error)")
        }
    }

    /// Waits without a worker for the oldest event or request with one of these names. Reply to a request with
    /// ``reply(to:with:)`` or ``refuse(_:because:)``.
    ///
    /// - Returns: nil after the timeout.
    /// - Throws: ``WorkflowPause``; `RunError.invalid` unless there are 1 to 32 names.
    public func nextEvent(_ names: [String], timeout: Duration? = nil) async throws -> ReceivedEvent? {
        let result: JSONValue = try await perform([.nextEvent(names, timeout: timeout)])[0].get()
        return result["name"]?.string.map {
            ReceivedEvent(name: $0, data: result["data"] ?? .null, request: result["request"]?.string)
        }
    }

    /// Gives a value of up to 512 KiB to the sender of a request. It does nothing for an event.
    /// - Throws: ``StepFailure`` if the request has a reply already.
    public func reply(to event: ReceivedEvent, with value: some Encodable) async throws {
        let earlier = try? RunReply.answered(JSONValue(encoding: value))
        try await send(.answered(try JSONValue(recording: value)), to: event, earlier: earlier)
    }

    /// Like ``reply(to:with:)``, but the sender gets a refusal.
    public func refuse(_ event: ReceivedEvent, because reason: String) async throws {
        try await send(.refused(reason: reason), to: event)
    }

    func send(
        _ reply: RunReply, to event: ReceivedEvent, refusesData: Bool = false, earlier: RunReply? = nil
    ) async throws {
        guard let request = event.request else { return }
        // The code has acted on the request, so its sender must learn that, even if the task is cancelled.
        var branch = Branch.current
        branch.isCancellable = false
        _ = try await Branch.$current.withValue(branch) {
            var order = try StepOrder.reply(reply, to: request, named: event.name)
            order.refusesData = refusesData
            if let earlier, earlier != reply {
                order.accept(earlier: try StepOrder.reply(earlier, to: request, named: event.name).arguments)
            }
            return try await perform([order])[0].get()
        }
    }
}

/// An event or a request that a workflow has received.
public struct ReceivedEvent: Sendable, Hashable {
    public let name: String
    public let data: JSONValue
    /// The id of a request. Nil if nobody waits for a reply.
    public let request: String?
}
