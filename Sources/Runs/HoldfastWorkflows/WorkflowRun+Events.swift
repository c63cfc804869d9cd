public import HoldfastAgents

extension WorkflowRun {
    /// Adds a piece of text to the run's stream, without waiting for the store. A replay does not repeat it.
    ///
    /// Call this between steps. Inside a step it does the same as `ToolContext.emit(text:)`.
    public func emit(text: String) { driver.output.emit(text: text) }

    /// Adds an event of your own to the run's stream, like ``emit(text:)``.
    /// - Throws: `RunError.invalid` unless the name has 1 to 100 bytes, and the data at most 64 KiB.
    public func emit(_ name: String, _ data: JSONValue = .null) throws(RunError) { try driver.output.emit(name, data) }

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
        do { return try data.decoded() as Value } catch {
            throw RunError.invalid("the data of the event \(name) is no \(Value.self): \(error)")
        }
    }
}
