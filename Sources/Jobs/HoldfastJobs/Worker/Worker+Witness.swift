import HoldfastLocks

extension Worker {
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
