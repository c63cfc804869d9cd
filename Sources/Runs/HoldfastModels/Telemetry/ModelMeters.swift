import CoreMetrics

/// Counts this process' requests to models. A run outlives an outage of its model, so its status does not show one.
enum ModelMeters {
    static func count(_ body: () async throws(ModelError) -> ModelResponse) async throws(ModelError) -> ModelResponse {
        var outcome: String = "answered"
        defer { Counter(label: "holdfast_model_requests", dimensions: [("outcome", outcome)]).increment() }
        do { return try await body() } catch {
            outcome =
                switch error {
                case .cancelled: "cancelled"
                case .transport: "unreachable"
                case .refused: "refused"
                default: "unusable"
                }
            throw error
        }
    }
}
