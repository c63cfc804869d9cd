package import HoldfastJobs
package import HoldfastRedis

/// Keeps outside callers, such as HTTP clients and models, away from the jobs that Holdfast itself depends on, and
/// from functions that stand behind an approval.
public struct JobGuard: Sendable {
    /// Functions that callers may enqueue although they are internal or stand behind an approval.
    public var allowedFunctions: Set<String>
    /// Internal queues that callers may use.
    public var allowedQueues: Set<String>
    /// Functions behind an approval that this process knows, beside those that the store lists.
    package var guardedFunctions: @Sendable () async -> Set<String> = { [] }

    public init(allowedFunctions: Set<String> = [], allowedQueues: Set<String> = []) {
        self.allowedFunctions = allowedFunctions
        self.allowedQueues = allowedQueues
    }

    /// They only answer, and people try a new installation with them.
    private static let harmless: Set<String> = ["holdfast.echo", "holdfast.sleep"]

    /// Why a caller may not enqueue this job. Nil if it may.
    /// - Parameter id: The id that the caller chose, if it chose one.
    package func objection(
        function: String, queue: String, id: String?, store: RedisClient, keys: RQKeys
    ) async throws -> String? {
        if Self.isInternal(queue: queue), !allowedQueues.contains(queue) {
            return "the queue \(queue) is Holdfast's own: use another one, or start the server with --allow-queue"
        }
        if let id, try await Self.isReserved(id: id, store: store, keys: keys) {
            return "Holdfast gives ids like \(id) to its own jobs: choose another id"
        }
        if allowedFunctions.contains(function) || Self.harmless.contains(function) { return nil }
        if function.utf8.starts(with: "holdfast.".utf8) {
            return "the function \(function) is Holdfast's own: only a server with --allow-function enqueues it"
        }
        let isKnown: Bool = await guardedFunctions().contains(function)
        let isListed: Bool = try await AgentRuns(store, keys: keys).isGuarded(function: function)
        guard isKnown || isListed else { return nil }
        return "the function \(function) stands behind an approval: start its agent, or the server with "
            + "--allow-function"
    }

    /// Whether a job is one of a run, or is in an internal queue, so that its result is not for callers.
    package func hides(_ id: String, in queue: String) -> Bool {
        RunNames.isOfRun(id: id) || Self.isInternal(queue: queue) && !allowedQueues.contains(queue)
    }

    /// The queues of webhooks, of callbacks, and of runs, with those that are private to one process.
    private static func isInternal(queue: String) -> Bool {
        queue.utf8.starts(with: "holdfast.".utf8) || queue.hasSuffix(".callbacks") || RunNames.isOfRuns(queue: queue)
    }

    /// A job that has taken the id of a coming cron job would be executed in its place.
    private static func isReserved(id: String, store: RedisClient, keys: RQKeys) async throws -> Bool {
        if RunNames.isDerived(id: id) { return true }
        guard let entry = id.wholeMatch(of: /(.+)-\d{10}/)?.output.1 else { return false }
        return try await CronTable(client: store, keys: keys).contains(String(entry))
    }
}
