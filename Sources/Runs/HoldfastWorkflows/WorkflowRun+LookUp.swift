public import HoldfastAgents

extension WorkflowRun {
    /// Executes an unprotected step whose effect is looked up if its outcome is unknown.
    ///
    ///     let lookUp = LookUp(landsWithin: .seconds(30)) { _, call in
    ///         try await bank.receipt(reference: call.idempotencyKey).map { .found(.string($0)) } ?? .notFound
    ///     }
    ///     let receipt = try await run.step("pay", lookUp: lookUp) { try await bank.pay(reference: $0.idempotencyKey) }
    ///
    /// - Parameter lookUp: A result that it finds must be the JSON of a `Value`.
    @discardableResult
    public func step<Value: Codable & Sendable>(
        _ name: String, lookUp: LookUp, limits: StepLimits = StepLimits(),
        _ body: @escaping @Sendable (ToolContext) async throws -> Value
    ) async throws -> Value {
        try await all([Step(name, limits: limits, body).using(lookUp)])[0]
    }
}
