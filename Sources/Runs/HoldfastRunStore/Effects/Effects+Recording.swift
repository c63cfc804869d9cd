import HoldfastJobs

extension Effects {
    /// The effects belong to other runs, whose arguments must be erased with them. So a step keeps only their ids.
    private struct RecordedChange: Codable {
        let inFlight: [String]
        let released: [String]
        let warnings: [String]
        let previous: JSONValue?
    }

    /// Changes a switch or a cap as a step, so that a replay does not override what an operator has set since.
    func record(
        _ name: String, _ arguments: [String: JSONValue], through recorder: any ClientCall.Recorder,
        _ change: @escaping @Sendable () async throws -> ControlChange
    ) async throws(RunError) -> ControlChange {
        let recorded = try await recorder.record(name, arguments) { _ in
            let made = try await change()
            return RecordedChange(
                inFlight: made.inFlight.map(\.id), released: made.released.map(\.id), warnings: made.warnings,
                previous: made.previous.map { .object($0.members) })
        }
        let previous = recorded.previous.flatMap { try? EffectCap($0) }
        return ControlChange(
            inFlight: try await remaining(recorded.inFlight), warnings: recorded.warnings,
            released: try await remaining(recorded.released), previous: previous)
    }

    private func remaining(_ ids: [String]) async throws(RunError) -> [RecordedEffect] {
        var found: [RecordedEffect] = []
        for id in ids {
            do { found += try await find([id]) } catch { guard case .notFound = error else { throw error } }
        }
        return found
    }
}
