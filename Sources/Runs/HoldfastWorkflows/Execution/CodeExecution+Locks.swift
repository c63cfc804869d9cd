import HoldfastAgents
import HoldfastLocks
import HoldfastRuntime
import Synchronization

/// A block of `withLock` that the code has entered.
final class OpenLockBlock: Sendable {
    let block: LockBlock
    let name: String
    let revoke: @Sendable () async -> Void
    let hasSteps = Atomic(false)

    init(_ block: LockBlock, name: String, revoke: @escaping @Sendable () async -> Void) {
        self.block = block
        self.name = name
        self.revoke = revoke
    }

    func noteStep() { hasSteps.store(true, ordering: .relaxed) }
}

extension CodeExecution {
    /// A cancellation ends the wait, unless the code needs the lock to clean up.
    func waitForLock(_ acquisition: @escaping @Sendable () async throws -> Lease) async throws -> Lease {
        if Branch.current.isCleanup || state.withLock({ $0.hasSeenHalt }) { return try await acquisition() }
        if let lease = try await channel.unlessCancelled(acquisition) { return lease }
        halt(with: WorkflowPause(), begun: channel.placedRequests)
        state.withLock { $0.hasSeenHalt = true }
        channel.news.signal()
        throw WorkflowPause()
    }

    func inLockBlock<Value>(
        _ lease: Lease, revoke: @escaping @Sendable () async -> Void, _ body: () async throws -> Value
    ) async throws -> Value {
        var branch = Branch.current
        let key = Self.key(JSONValue.texts([environment.run] + lease.names.map(\.text).sorted()).text)
        let id = "\(count(.lock(key, branch.author))) \(branch.author.path)"
        let block = try await entering(LockBlock(key: key, id: .string(id), token: lease.token.rawValue))
        let open = OpenLockBlock(block, name: lease.name.text, revoke: revoke)
        branch.locks.append(open)
        state.withLock { $0.lockBlocks.append(open) }
        let result: Result<Value, any Error>
        do { result = .success(try await Branch.$current.withValue(branch) { try await body() }) } catch {
            result = .failure(error)
        }
        await leave(open)
        return try result.get()
    }

    func leave(_ open: OpenLockBlock) async {
        let isUnwinding = state.withLock { state in
            state.lockBlocks.removeAll { $0 === open }
            return state.halt != nil
        }
        guard !environment.isCheck, isUnwinding || open.block.note != nil else { return }
        // An outage here must not fail the run. It has the same consequences as a crash inside the block.
        try? await environment.runtime.shielded { [environment] in
            let hasSteps = open.hasSteps.load(ordering: .relaxed)
            try await open.block.leave(
                environment.run, isUnwinding: isUnwinding, hasSteps: hasSteps, in: environment.runs)
        }
    }

    /// A check of a replay enters too, or its own lease would count as somebody else's.
    private func entering(_ block: LockBlock) async throws -> LockBlock {
        var block = block
        while true {
            do {
                try await block.enter(in: environment.runs)
                return block
            } catch {
                // The error would fail a run that needs only to wait.
                guard case .store = error, environment.hasLease, !environment.isCheck else { throw error }
            }
            try await environment.runtime.sleep(for: .seconds(1))
        }
    }
}

extension StepOrder {
    /// Refuses the step if its code wrongly believes that it has held a lock since an earlier step.
    mutating func guardAgainstGaps(in blocks: [OpenLockBlock]) {
        let gap = tool.effect == .pure ? nil : blocks.first(where: \.block.hasGap).map { LockGap(lock: $0.name) }
        tool = tool.wrappingBody { body, arguments, context in
            for block in blocks { block.noteStep() }
            // A later attempt must settle the outcome of an earlier one.
            if let gap, context.attempt == 1 {
                context.keep(gap)
                throw ToolError.refused(gap.description)
            }
            return try await body(arguments, context)
        }
    }
}
