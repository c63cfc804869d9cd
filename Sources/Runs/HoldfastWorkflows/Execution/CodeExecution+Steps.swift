import HoldfastAgents
import HoldfastLocks
import HoldfastRuntime
import Synchronization

/// What the tasks of the code call.
extension CodeExecution {
    /// Waits until all these steps have ended, also if the task is cancelled.
    /// - Returns: their results, and the index of the one that has ended first.
    func perform(_ given: [StepOrder], _ mode: StepRequest.Mode) async throws -> (results: [StepResult], first: Int) {
        if environment.isInStep { throw OverlappingSteps(step: given[0].tool.name) }
        let branch = Branch.current
        let name = given[0].tool.name
        if !branch.isCleanup, let halt = state.withLock({ $0.halt }) { throw await repeating(halt, at: name) }
        if branch.isCancellable { try Task.checkCancellation() }
        let orders: [StepOrder] = orders(given, of: branch)
        let request = StepRequest(
            orders: orders, mode: mode, author: branch.named, isOfOwner: branch.owner == Branch.currentTask)
        var end: StepRequest.End = await end(of: request, isCancellable: branch.isCancellable)
        if let error = end.error {
            state.withLock { $0.hasSeenHalt = $0.halt != nil }
            guard branch.isCleanup, error is WorkflowPause else { throw error }
            guard mode != .race, end.begun.isEmpty else { throw await repeating(error, at: name) }
            for index in orders.indices where end.results[index] == nil {
                guard let result = await resultOfCleanup(orders[index]) else { throw await repeating(error, at: name) }
                end.results[index] = result
            }
        }
        if !orders.allSatisfy(\.isPassive) { for block in branch.locks { block.noteStep() } }
        let results = end.results.compactMap(\.self)
        state.withLock { $0.failures.add(results.compactMap(\.entry), handling: branch.handledError) }
        return (results, end.first ?? 0)
    }

    /// Executes `body` as an author of its own.
    func inBranch<Value>(_ name: String, _ body: () async throws -> Value) async throws -> Value {
        var branch = Branch.current
        branch.author = branch.author(named: name)
        branch.owner = Branch.currentTask
        let author: Author = branch.author
        branch.author.predecessors = try state.withLock { state in
            guard state.activeBranches.insert(author).inserted else {
                throw RunError.invalid("two branches are named \(name) at the same time: give each its own name")
            }
            return state.endedBranches
        }
        defer {
            state.withLock { state in
                state.activeBranches.remove(author)
                if state.strictBranches.contains(author), !state.endedBranches.contains(author) {
                    state.endedBranches.append(author)
                }
            }
        }
        return try await Branch.$current.withValue(branch) { try await body() }
    }

    /// The current branch inside a new read scope.
    func nextScope() -> Branch {
        var branch = Branch.current
        let outer = branch.author
        branch.author = Author((outer == .root ? "" : outer.path + "/") + "~\(count(.scope(outer)))")
        branch.author.predecessors = outer.predecessors
        return branch
    }

    private func warnIfRepeated(_ step: String, in branch: Branch) {
        guard count(.stepWithoutArguments(step, branch.named)) == 2 else { return }
        OneTimeWarning.log(
            "the workflow \(workflow) repeats the step \(step) without arguments, so a replay cannot tell whether the "
                + "order has changed, as that of a Dictionary or a Set does. Pass what differs: "
                + "run.step(name, with: value)",
            about: "steps without arguments in \(workflow)")
    }

    private func orders(_ given: [StepOrder], of branch: Branch) -> [StepOrder] {
        let caller: CallerTask? = given.allSatisfy(\.isPassive) ? nil : CallerTask(environment.runtime)
        let isInsideLock: Bool = ReentrantLeases.isAnyHeld
        if given.contains(where: \.tool.sharedNames.isStrict) {
            state.withLock { _ = $0.strictBranches.insert(branch.named) }
        }
        return given.map { order in
            var order: StepOrder = wrapper.map(order.wrapped) ?? order
            order.caller = caller
            order.isInsideLock = isInsideLock
            order.isAlwaysAwaited = true
            if order.closureInput == .captures { warnIfRepeated(order.tool.name, in: branch) }
            if order.closureInput == .arguments { order.maskArguments(with: environment.mask) }
            if !branch.locks.isEmpty, state.withLock({ $0.halt == nil }) { order.guardAgainstGaps(in: branch.locks) }
            guard branch.author != .root else { return order }
            order.author = order.tool.effect == .pure ? Author(branch.author.path) : branch.author
            // The argument of a wait is its end, which differs in each execution.
            let arguments: String = order.keepsFirstArguments ? "" : order.arguments.text
            order.identity = Self.key("\(branch.author.path)\n\(arguments)")
            if let earlier = order.earlierForm?.arguments {
                order.earlierForm = (earlier, Self.key("\(branch.author.path)\n\(earlier.text)"))
            }
            return order
        }
    }

    private func end(of request: StepRequest, isCancellable: Bool) async -> StepRequest.End {
        let number: Int64 = state.withLock { $0.requests.reserve(request.orders.count) }
        @Sendable func add() {
            guard let turn = executor.currentTurn else { return executor.schedule(isForeign: true, add) }
            var request: StepRequest = request
            request.turn = turn
            let halt: (any Error)? = state.withLock { [request] state in
                if state.halt == nil { state.requests.add(request, as: number) }
                state.hasNews = true
                return state.halt
            }
            guard let halt else { return }
            request.waiter.resolve(StepRequest.End(results: request.orders.map { _ in nil }, error: halt))
        }
        add()
        return await request.waiter.value { if isCancellable { change { $0.requests.withdraw(number) } } }
    }

    /// - Returns: nil if the step is not made, for example because the run only waits.
    private func resultOfCleanup(_ order: StepOrder) async -> StepResult? {
        let waiter = OneShot<StepResult?>()
        let isTaken: Bool = state.withLock { state in
            if !state.hasLeft { state.cleanups.append((order, waiter)) }
            return !state.hasLeft
        }
        guard isTaken else { return nil }
        unwinding.signal()
        return await waiter.value()
    }
}

extension StepOrder {
    /// Keeps the run's secrets out of the journal. The step's code still gets them.
    fileprivate mutating func maskArguments(with mask: SecretMask) {
        let plain = arguments
        let masked = mask.masked(plain)
        guard masked != plain else { return }
        arguments = masked
        tool = tool.wrappingBody { body, given, context in try await body(given == masked ? plain : given, context) }
    }

    fileprivate func wrapped(in wrapper: @escaping StepWrapper) -> StepOrder {
        var order: StepOrder = self
        order.tool = tool.wrappingBody { [name = tool.name] body, arguments, context in
            try await wrapper(name) { try await body(arguments, context) }
        }
        order.undo = undo.map { undo in { @Sendable result in undo(result).wrapped(in: wrapper) } }
        return order
    }
}
