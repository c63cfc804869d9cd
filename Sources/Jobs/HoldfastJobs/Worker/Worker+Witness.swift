import HoldfastLocks

extension Worker {
    private static let missingNodes: String =
        "the store works with lock nodes, and this worker has none, so it would repeat effects that the store has "
        + "forgotten: make it with HoldfastClient.worker"

    /// Refuses lock nodes that are not the store's, and runs without a witness where the store has one.
    func checkLockNodes() async throws(JobsError) {
        if handlers.isGuest { return }
        do { try await handlers.locks?.registerOnce(with: client) } catch { throw JobsError(.noLocks, "\(error)") }
        if handlers.needsWitness, try await lacksStoresNodes() { throw JobsError(.noLocks, Self.missingNodes) }
    }

    private func lacksStoresNodes() async throws(JobsError) -> Bool {
        guard handlers.locks == nil, handlers.connectLocks == nil else { return false }
        let choice: LockChoice?
        do { choice = try await LockChoice.read(from: client) } catch { throw JobsError(error) }
        return if case .nodes? = choice { true } else { false }
    }

    /// Leaves a mark on the lock nodes before the handler of a job that must not run twice.
    ///
    /// The store counts a job's executions. So a mark of another execution with this number or a larger one proves
    /// that the store has forgotten that execution.
    /// - Throws: ``PermanentFailure`` then; ``RetryLater`` while no majority of the nodes answers.
    func passWitness(_ execution: Execution) async throws {
        guard let marks = execution.marks else { return }
        let own: String = "\(execution.attempt) \(execution.id)"
        let found: Set<String>
        do {
            if try await lacksStoresNodes() { throw JobsError(.noLocks, Self.missingNodes) }
            let connected: LockCluster? = handlers.locks == nil ? try await handlers.connectLocks?() : handlers.locks
            guard var log = (connected?.asWitness).map(marks.log) else { return }
            found = try await log.append([own])
        } catch {
            throw RetryLater(after: .seconds(10), maximum: .max, "the lock nodes cannot record it: \(error)")
        }
        let numbers: [Int] = found.subtracting([own]).compactMap { Int($0.prefix { $0 != " " }) }
        guard numbers.contains(where: { $0 >= execution.attempt }) else { return }
        throw PermanentFailure("the store has forgotten an earlier execution of this job, so it was not run again")
    }
}
