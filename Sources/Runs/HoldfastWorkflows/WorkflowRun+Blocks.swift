import HoldfastAgents

extension WorkflowRun {
    /// Executes a block whose reads count only until its end, such as those of one item in a loop.
    ///
    /// The reads from before the block count inside it too. Do not base a later write on what the block has read.
    public func withReadScope<Value>(_ body: () async throws -> Value) async rethrows -> Value {
        try await Branch.$current.withValue(execution.nextScope()) { try await body() }
    }

    /// Executes a block, and cancels it after some time. The limit survives waits and crashes.
    ///
    /// A step whose effect has begun is not cut off. If the block still comes to its end, its result counts.
    /// The block must await only the run, so take a lock around it and not inside it.
    /// - Parameter name: The name of the limit in the journal.
    /// - Throws: ``BlockTimeout``, or what `body` throws.
    public func withTimeout<Value: Sendable>(
        _ name: String, after span: Duration, _ body: @escaping @Sendable () async throws -> Value
    ) async throws -> Value {
        let outer = Branch.current
        let isOwner = outer.owner == Branch.currentTask
        return try await withThrowingTaskGroup(of: Value?.self) { group in
            group.addTask {
                // As an author of its own, the timer does not make the block one of several unnamed tasks.
                let timer = Branch(author: outer.author(named: "timeout \(name)"), owner: Branch.currentTask)
                try await Branch.$current.withValue(timer) { try await pause(name, for: span) }
                return .none
            }
            group.addTask {
                var inner = outer
                if isOwner { inner.owner = Branch.currentTask }
                return .some(try await Branch.$current.withValue(inner) { try await body() })
            }
            let first = try await group.next()
            group.cancelAll()
            if case .some(.some(let value)) = first { return value }
            do {
                if case .some(.some(let value)) = try await group.next() { return value }
            } catch is CancellationError { try Task.checkCancellation() }
            throw BlockTimeout(name: name, timeout: span)
        }
    }
}

/// The block of ``WorkflowRun/withTimeout(_:after:_:)`` was cancelled. The steps that it has completed stay done.
public struct BlockTimeout: Error, Sendable, Hashable, CustomStringConvertible {
    public let name: String
    public let timeout: Duration

    public var description: String { "the block \(name) has not ended within \(timeout)" }
}
