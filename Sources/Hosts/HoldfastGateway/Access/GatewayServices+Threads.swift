import HTTPTypes
import HoldfastAgents

/// A new run reads what was said in its thread, and can interrupt the runs there. So a caller gets only threads whose
/// runs it reaches. Its new threads have names of their own, so that two callers cannot begin the same one at once.
extension GatewayServices {
    /// The newest runs of a thread have all that it remembers, so older ones need no check.
    private static let checkedRuns: Int = 50

    /// The stored name of the thread in which a caller wants to start a run.
    func thread(toContinue name: String, for caller: Caller) async throws -> String {
        let reach: RunReach = caller.reach
        if reach.isEverything { return name }
        let stored: String = try await thread(named: name, for: caller)
        if try await newestRuns(in: stored).allSatisfy(reach.contains) { return stored }
        throw Refusal(
            .forbidden, "limit",
            "the thread \(stored) has runs that the token \(caller.name) does not reach: use another thread")
    }

    /// The stored name of the thread that a caller means.
    func thread(named name: String, for caller: Caller) async throws -> String {
        let reach: RunReach = caller.reach
        let own: String = reach.ownThread(name)
        guard own != name, reach.continuesPlainThreads, try await newestRuns(in: own).isEmpty else { return own }
        let plain: [ListedRun] = try await newestRuns(in: name)
        return !plain.isEmpty && plain.allSatisfy(reach.contains) ? name : own
    }

    /// The stored name of the thread in a caller's filter. It may be one with runs of others, which the filter drops.
    func thread(toList name: String, for caller: Caller) async throws -> String {
        let own: String = caller.reach.ownThread(name)
        guard own != name, caller.reach.continuesPlainThreads else { return name }
        return try await newestRuns(in: own).isEmpty ? name : own
    }

    private func newestRuns(in thread: String) async throws -> [ListedRun] {
        var filter: RunFilter = RunFilter()
        filter.thread = thread
        return try await runs.find(filter, limit: Self.checkedRuns).runs
    }
}
