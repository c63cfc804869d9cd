package import HoldfastLocks
import HoldfastValues
import Synchronization

/// Holds a tool's locks around its body, and reads the versions of its names before it.
extension AnyTool {
    /// The lock nodes for its names, if they are not left to the worker. The core holds them as an access of no call.
    package var lockNodes: LockCluster? {
        get { (locking as? CallAccess)?.nodes }
        set { locking = newValue.map { CallAccess(tool: "", nodes: $0) } }
    }

    static let missingNodes: String =
        "'reads', 'writes' and 'lock' need lock nodes, and this worker has none; name them with HOLDFAST_NODES"

    /// - Throws: What `body` throws; `ToolWait` if others hold the locks, so that the run waits without a worker. The
    ///   next attempt of the call gets its place in the line back.
    func withLocks(_ arguments: JSONValue, _ given: ToolContext, _ body: @escaping Body) async throws -> JSONValue {
        let access: CallAccess =
            given.access.flatMap { $0.tool == name ? $0 : nil }
            ?? CallAccess(tool: name, nodes: given.access?.nodes, usesTags: rules.names.usesTags)
        var context: ToolContext = given
        context.access = access
        // A tool that wraps another one has its rules, and has followed them.
        if access.findings.withLock({ $0.hasEntered }) { return try await body(arguments, context) }
        guard rules.names.declaresNames else {
            access.findings.withLock { $0.hasEntered = true }
            return try await body(arguments, context)
        }
        let names: CallNames = try CallNames(rules, arguments, context.values)
        if names.locked.isEmpty, !access.isDurable { return try await body(arguments, context) }
        guard let cluster = lockNodes ?? access.nodes else {
            throw access.isDurable ? ToolError.notMade(Self.missingNodes) : Self.missingRun
        }
        if names.needsCheck, access.kept == nil {
            throw ToolError.notMade("only a durable run can check that nobody else has written since its read")
        }
        let entered: @Sendable (Lease?) async throws -> JSONValue = { [context] lease in
            if access.isDurable { try await readVersions(names, on: cluster, context) }
            access.findings.withLock { ($0.lease, $0.hasEntered) = (lease, true) }
            return try await body(arguments, context)
        }
        if names.locked.isEmpty { return try await entered(nil) }
        do {
            if let kept = context.keptLease { return try await kept.run(entered) }
            return try await lock(names.locked.sorted(), on: cluster, as: context.idempotencyKey, access, entered)
        } catch let error as LockError {
            if access.findings.withLock({ $0.hasEntered }) { throw ToolError.outcomeUnknown(error.description) }
            if case .invalid(let sentence) = error { throw ToolError.notMade(sentence) }
            throw Postponement.of(context, after: nil, because: error.description, cluster.runtime)
        }
    }

    private func readVersions(_ names: CallNames, on cluster: LockCluster, _ context: ToolContext) async throws {
        guard !names.reads.isEmpty || !names.prefixes.isEmpty else { return }
        do throws(LockError) {
            let states: NameStates = try await cluster.awaitVersions(
                of: names.reads.sorted(), advancingClock: !names.prefixes.isEmpty)
            context.access?.findings.withLock { ($0.versions, $0.clock) = (states.versions, states.clock) }
        } catch {
            throw Postponement.of(context, after: nil, because: error.description, cluster.runtime)
        }
    }

    /// How long a call waits in line for its locks before its run waits without a worker.
    var lockWait: Duration { timeLimit / 4 }

    private func lock(
        _ names: [LockName], on cluster: LockCluster, as waiter: String, _ access: CallAccess,
        _ body: @escaping @Sendable (Lease?) async throws -> JSONValue
    ) async throws -> JSONValue {
        guard effect == .pure || rules.mayOutliveAttempt else {
            return try await cluster.withLocks(names, as: waiter, wait: .upTo(lockWait), body)
        }
        // A plain grant counts as a write.
        let kept: KeptLease = try await KeptLease(
            names, on: cluster, as: waiter, wait: .upTo(lockWait), makesClaims: effect == .pure)
        access.findings.withLock { $0.taken = kept }
        do {
            let result: JSONValue = try await kept.run(body)
            await kept.release()
            return result
        } catch {
            await kept.release()
            throw error
        }
    }
}
