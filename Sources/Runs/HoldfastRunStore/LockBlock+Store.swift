import HoldfastRedis

/// Call these while the lock is held, which keeps other executions of the run away from the note.
extension LockBlock {
    private static let mapName: String = "holdfast/waiting-locks"

    package mutating func enter(in runs: AgentRuns) async throws(RunError) {
        let map = try await runs.map(Self.mapName)
        let stored = try await map.run(StoredMap.readScript, [RedisArgument(key)]).array?.first
        let text = try map.value(of: key, stored)
        let change = enter(finding: text.flatMap { Note(try? JSONValue(text: $0)) })
        try await write(change, in: runs)
    }

    /// - Parameter isUnwinding: Whether the code leaves the block because its worker leaves the run.
    package func leave(
        _ run: String, isUnwinding: Bool, hasSteps: Bool, in runs: AgentRuns
    ) async throws(RunError) {
        let returns = if isUnwinding { try await !runs.isCancelled(run) } else { false }
        try await write(leave(returns: returns, hasSteps: hasSteps), in: runs)
    }

    private func write(_ change: Change?, in runs: AgentRuns) async throws(RunError) {
        guard let change else { return }
        _ = try await runs.map(Self.mapName).write(StoredMap.writeScript) { stored in
            switch change {
            case .put(let note): ["", 0, "put", RedisArgument(key), stored(key, note.json.text)]
            case .delete: ["", 0, "delete", RedisArgument(key), ""]
            }
        }
    }
}
