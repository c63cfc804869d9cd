import Logging

/// Asks the next of several models when one gives no answer. Each request begins with the first one again.
public struct FallbackModel: Model {
    public let models: [any Model]

    /// Each model first makes its own tries, see ``CallRetry``.
    public init(_ first: any Model, then others: [any Model]) { models = [first] + others }

    public func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
        try await complete(request) { _ in }
    }

    public func complete(
        _ request: ModelRequest, onText: @escaping @Sendable (String) -> Void
    ) async throws(ModelError) -> ModelResponse {
        var errors: [ModelError] = []
        for model in models {
            if let error = errors.last {
                request.onRetry?(
                    ModelRetry(error: error, attempt: errors.count + 1, attempts: models.count, wait: .zero))
            }
            do { return try await AgentSpans.system.complete(request, by: model, onText: onText) } catch {
                if error == .cancelled { throw error }
                errors.append(error)
            }
        }
        // A run shortens a conversation that is too long, and waits out an outage. After other errors it fails.
        let decisive =
            errors.firstIndex(where: \.isTooLong) ?? errors.firstIndex(where: \.isPassing)
            ?? errors.firstIndex { $0.verdict == .refusedInput } ?? 0
        let report = request.onOtherFailure ?? { Logger(label: "holdfast.agents").warning("\($0)") }
        for index in errors.indices where index != decisive {
            report("\(ModelIdentity(models[index]).name) has failed too: \(errors[index])")
        }
        throw errors[decisive]
    }
}
