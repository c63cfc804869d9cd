package import HoldfastRedis
package import HoldfastRuntime

/// Calls the ``RunScripts`` that have several callers.
extension RunStore {
    /// - Parameter alarm: The id of the job that wakes the run at a time, if it is the caller.
    package func wake(_ run: String, alarm: String = "") async throws(RunError) {
        let arguments = RunScripts.Wake.arguments {
            switch $0 {
            case .id: RedisArgument(run)
            case .alarmJob: RedisArgument(alarm)
            }
        }
        guard try await call(RunScripts.wake, arguments).text == "late" else { return }
        _ = try await cancel(run, reason: Self.lateReason, by: "")
    }

    /// - Parameter generation: That of the parent's call which resumes its child. Such a request may be repeated.
    /// - Returns: the reply of ``RunScripts/reopen``.
    package func reopen(
        _ run: String, with event: RunEvent, generation: Int? = nil, rewinding order: RewindOrder? = nil
    ) async throws(RunError) -> RedisReply {
        try await write(RunScripts.reopen, isIdempotent: generation != nil) { sealer in
            RunScripts.Reopen.arguments {
                switch $0 {
                case .named: RedisArgument(run)
                case .data: sealer.entry(event, of: run)
                case .generation: generation.map { RedisArgument($0) } ?? ""
                case .rewind: order.map { sealer.entry($0.event, of: run) } ?? ""
                case .entries: RedisArgument(order?.entries ?? 0)
                case .questions: RedisArgument((order?.questions ?? []).map(\.description).joined(separator: " "))
                }
            }
        }
    }

    /// - Returns: the reply of ``RunScripts/remove``.
    package func remove(_ run: String, ifUnchangedSince time: WallTime? = nil) async throws(RunError) -> RedisReply {
        let arguments = RunScripts.Remove.arguments {
            switch $0 {
            case .id: RedisArgument(run)
            case .updated: time.map { RedisArgument($0.microseconds / 1000) } ?? ""
            }
        }
        return try await callGated(RunScripts.remove, arguments)
    }
}
