import HoldfastRedis
import HoldfastRuntime
import Synchronization

extension Worker {
    /// - Parameters:
    ///   - count: How many jobs at most.
    ///   - delay: How long the server may wait before it runs the take. Then the server itself counts the worker's
    ///     executions, and takes no more jobs than there are free slots.
    func takeRequest(_ count: Int, from partition: WorkerPartition, delay: Duration = .zero) -> TakeRequest {
        let runtime = client.runtime
        let digits = runtime.randomHex(bytes: 12)
        let (order, slots) = state.withLock { ($0.rotation.next(runtime), $0.machine.slots) }
        let terms = JobScripts.Take.arguments {
            switch $0 {
            case .worker: RedisArgument(name)
            case .lease: RedisArgument(configuration.lease.milliseconds)
            case .margin: RedisArgument(WorkerConfiguration.margin)
            case .most: RedisArgument(count)
            case .digits: RedisArgument(digits)
            case .usualTimeout: RedisArgument(Execution.Terms.usualTimeout)
            case .usualKeep: RedisArgument(Execution.Terms.usualKeep)
            case .slots: delay == .zero ? "" : RedisArgument(slots)
            }
        }
        let arguments = [partition.prefix] + terms + queueArguments(followUpQueues + addingSubqueues(to: order))
        let now = runtime.now
        // A second more, because the server's timer can be late.
        let latest = delay == .zero ? now : now.advanced(by: delay + .seconds(1))
        return TakeRequest(
            digits: digits, sentAt: now, lease: configuration.lease, latest: latest, arguments: arguments,
            partition: partition.index)
    }

    /// After so many takes in a row that bring only errors (the server is out of memory, a key has the wrong type) a
    /// burst worker treats its queues as empty, and ends.
    private static let maximumFailedTakes = 10

    /// The error for which a burst has ended although jobs may be left.
    package var burstFailure: RedisError? {
        configuration.burst ? state.withLock { $0.partitions.compactMap(\.takeFailure).first } : nil
    }

    /// Adds the jobs that a take has brought. If the reply does not say that jobs may be left, or that a queue cannot
    /// be used, the queues are now empty or suspended, and the worker waits for jobs.
    /// - Returns: whether the queues were empty.
    /// - Throws: the error that came instead of jobs. The take may have claimed some nevertheless.
    func receive(_ outcome: Result<RedisReply, RedisError>, of request: TakeRequest) throws(RedisError) -> Bool {
        do throws(RedisError) {
            let now = client.runtime.now
            let answer = try outcome.get()
            guard let reply = TakeReply(answer, to: request, at: now) else {
                throw RedisError(
                    .unexpectedReply, .answered, "the take script answered \(answer)", server: client.server)
            }
            return try receive(reply, of: request, now)
        } catch {
            if error.outcome != .notSent { markLost(request, isOver: error.outcome == .answered) }
            throw error
        }
    }

    private func receive(_ reply: TakeReply, of request: TakeRequest, _ now: Instant) throws(RedisError) -> Bool {
        let taken = reply.executions
        let partition: WorkerPartition = partitions[request.partition]
        let trouble = partition.error(trouble: reply.trouble)
        let areEmpty = state.withLock { state in
            var own: WorkerPartition.State = state.partitions[partition.index]
            defer { state.partitions[partition.index] = own }
            state.machine.add(taken, now)
            own.areJobsAside = reply.areJobsAside
            own.failedTakes = trouble == nil || !taken.isEmpty ? 0 : own.failedTakes + 1
            // Delayed takes do not count here, because only the loop pauses after an error.
            let isGivenUp = own.failedTakes >= Self.maximumFailedTakes && !request.isDelayed
            if !request.isDelayed { own.takeFailure = isGivenUp ? trouble : nil }
            let areEmpty = !reply.isCut && (own.failedTakes == 0 || isGivenUp)
            // A delayed take may have looked before an outcome put a job into a queue. Only the loop knows of that.
            if areEmpty && !request.isDelayed { state.machine.turns.foundEmpty(partition.index) }
            return areEmpty
        }
        if reply.skipped > 0 { emit(.skipped(count: reply.skipped)) }
        // No job is missed: one that arrives after this take is there when the blocking command begins to wait.
        // Paused queues may have jobs, and under `rq suspend` all queues. Only maintenance looks at those again.
        if areEmpty && reply.closed != ["*"] {
            partition.wasEmpty.signal()
            partition.subqueuesWereEmpty.signal()
            for queue in watchedQueues where !reply.closed.contains(queue.name.text[...]) { queue.wasEmpty.signal() }
        }
        if let trouble {
            // The worker goes on with the queues that can be used. Without any, the take has failed.
            if taken.isEmpty { throw trouble }
            emit(.troubled(trouble))
        }
        return areEmpty
    }

    // MARK: - Lost replies

    /// - Parameter isOver: Whether the server has run the take, or never will.
    func markLost(_ request: TakeRequest, isOver: Bool) {
        let lost = TakeRequest.Lost(digits: request.digits, until: isOver ? request.sentAt : request.latest)
        state.withLock { _ = $0.partitions[request.partition].lostTakes.insert(lost) }
    }

    /// Returns jobs to their queues if the reply of their take was lost.
    func returnLostTakes(in partition: WorkerPartition) async throws(RedisError) {
        let (lost, now) = (state.withLock { $0.partitions[partition.index].lostTakes }, client.runtime.now)
        if lost.isEmpty { return }
        let reply = try await partition.run(
            JobScripts.returnLostTakes, [RedisArgument(name)] + lost.map { RedisArgument($0.digits) })
        state.withLock { $0.partitions[partition.index].lostTakes.subtract(lost.filter { $0.until <= now }) }
        emit(trouble: reply.array?.first, in: partition)
    }
}
