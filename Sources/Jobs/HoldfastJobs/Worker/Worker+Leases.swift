import HoldfastRedis
import HoldfastRuntime
import HoldfastValues
import Synchronization

extension Worker {
    // MARK: - Renewal

    /// Renews the leases of running jobs, each about three times per lease.
    func renewLeases(in partition: WorkerPartition) async {
        let runtime = client.runtime
        let interval = min(configuration.lease / 9, .seconds(1))
        while !Task.isCancelled {
            do { try await runtime.sleep(for: interval) } catch { return }
            while !Task.isCancelled {
                do {
                    try await renewDueLeases(in: partition)
                    break
                } catch {
                    emit(.troubled(error))
                    try? await runtime.sleep(for: min(configuration.lease / 10, .milliseconds(500)))
                }
            }
        }
    }

    private func renewDueLeases(in partition: WorkerPartition) async throws(RedisError) {
        let executions = state.withLock { $0.machine.renewable(client.runtime.now, lease: configuration.lease) }
            .filter { $0.partition == partition.index }
        for start in stride(from: 0, to: executions.count, by: WorkerConfiguration.renewalBatch) {
            try await renew(executions[start...].prefix(WorkerConfiguration.renewalBatch), in: partition)
        }
    }

    private func renew(_ executions: ArraySlice<Execution>, in partition: WorkerPartition) async throws(RedisError) {
        let sent = client.runtime.now
        let arguments = JobScripts.Renew.arguments {
            switch $0 {
            case .worker: RedisArgument(name)
            case .lease: RedisArgument(configuration.lease.milliseconds)
            case .margin: RedisArgument(WorkerConfiguration.margin)
            }
        }
        let reply = try await partition.run(
            JobScripts.renew,
            arguments + executions.flatMap { $0.address + [RedisArgument(RQTime.seconds($0.claimedAt))] })
        guard let verdicts = reply.array, verdicts.count == executions.count + 1 else {
            throw RedisError(.unexpectedReply, .answered, "the renewal answered \(reply)", server: client.server)
        }
        for (execution, verdict) in zip(executions, verdicts.dropFirst()) {
            switch verdict.integer {
            case 1: execution.lease.extend(to: sent.advanced(by: configuration.lease))
            case 0: interrupt(execution, .leaseLost)
            // The server could not renew it. The lease expires unless a later renewal succeeds.
            default: break
            }
        }
        emit(trouble: verdicts.first, in: partition)
    }

    // MARK: - The end of a lease, a timeout or a shutdown

    /// Interrupts a job, and cancels its handler if it runs.
    /// - Returns: whether the job had neither ended nor been interrupted before.
    @discardableResult
    func interrupt(_ execution: Execution, _ reason: Execution.Interruption) -> Bool {
        let now = client.runtime.now
        let interrupted = state.withLock { $0.machine.interrupt(execution, reason, now) }
        guard let interrupted else { return false }
        interrupted.runner?.interrupted.resolve(())
        if let event = interrupted.event { emit(event) }
        loopWakeUp.signal()
        timerWakeUp.signal()
        return true
    }

    /// Interrupts jobs whose lease could not be renewed in time or whose timeout has passed, and abandons handlers that
    /// ignore their cancellation. All by this machine's clock.
    func watchDeadlines() async {
        let runtime = client.runtime
        while !Task.isCancelled {
            let now = runtime.now
            let (due, next) = state.withLock { ($0.machine.due(now), $0.machine.nextDeadline) }
            for event in due {
                switch event {
                case .interruption(let execution, let reason): interrupt(execution, reason)
                case .abandonment(let execution):
                    state.withLock { $0.machine.abandon(execution, now) }
                    loopWakeUp.signal()
                }
            }
            if due.isEmpty { await timerWakeUp.wait(until: next, runtime) }
        }
    }
}
