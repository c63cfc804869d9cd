import HoldfastRedis
import HoldfastRuntime
import Synchronization

extension Worker {
    /// Reads the verdicts of the server on recorded outcomes, and reports them.
    func receive(_ reply: RedisReply, of request: CompletionRequest, in partition: WorkerPartition) -> RedisError? {
        guard let answer = request.read(reply) else {
            // The outcomes may be recorded or not. The script recognises a repeat.
            state.withLock { $0.machine.resend(request.completions) }
            return RedisError(
                .unexpectedReply, .answered, "the completion answered \(reply)", server: client.server)
        }
        for (completion, verdict) in zip(request.completions, answer.verdicts) { emit(completion, verdict) }
        let now = client.runtime.now
        state.withLock { state in
            for completion in request.completions { state.machine.outcomeRecorded(completion.execution, now) }
        }
        return partition.error(trouble: answer.trouble)
    }

    private func emit(_ completion: Completion, _ verdict: String) {
        if completion.isReported { return }
        var info = completion.execution.info
        if case .unfinished(begun: false) = completion.outcome {} else { info.ran = completion.span }
        switch (JobReply(rawValue: verdict), completion.outcome) {
        case (.stopped, _): emit(.jobStopped(info))
        case (.finished, _), (.repeated, .success): emit(.finished(info))
        case (.repeated, .failure(let reason, _, _)), (.repeated, .later(let reason, _, _)):
            emit(.failed(info, reason: reason, next: .failed))
        case (_, .failure(let reason, _, _)), (_, .later(let reason, _, _)):
            if let next = WorkerEvent.AfterFailure(rawValue: verdict) {
                emit(.failed(info, reason: reason, next: next))
            } else {
                emit(.staleCompletionRefused(info))
            }
        // Also if another worker has the job already: the purpose was to hand it on.
        case (_, .unfinished): emit(.returned(info))
        case (.failed, .success): emit(.failed(info, reason: JobScripts.unrecordable, next: .failed))
        default: emit(.staleCompletionRefused(info))
        }
    }

    /// Sends outcomes again until the server answers, for two leases and at least 30 seconds. By then other workers
    /// have repaired the executions, or no worker can reach the server.
    func resend(_ completions: [Completion], after error: RedisError) {
        let now = client.runtime.now
        let limit = max(configuration.lease * 2, .seconds(30))
        let isLate = { (completion: Completion) in completion.endedAt.advanced(by: limit) <= now }
        let dropped = completions.filter { error.code == .closed || isLate($0) }
        state.withLock { state in
            for completion in dropped { state.machine.outcomeRecorded(completion.execution, now) }
            state.machine.resend(completions.filter { error.code != .closed && !isLate($0) })
        }
        for completion in dropped where !completion.isReported {
            emit(.outcomeDropped(completion.execution.info, error))
        }
    }

    /// Frees the places that deleted or stopped jobs still hold in their limits, now that their handlers have returned.
    /// If this fails, the places are free when the leases would have ended.
    func releaseLimits(of revoked: [Execution], in partition: WorkerPartition) async {
        let keys: RQKeys = partition.keys
        let commands = revoked.flatMap { execution in
            let member: String = "\(execution.job):\(execution.id)"
            // Python's cancel and delete leave the other two records as well.
            return [
                RedisCommand("ZREM", RedisArgument(keys.executions(execution.job)), RedisArgument(execution.id)),
                RedisCommand("DEL", RedisArgument(keys.key(.execution, member))),
                RedisCommand("SREM", RedisArgument(keys.key(.workerExecutions, name)), RedisArgument(member)),
            ]
        }
        _ = try? await partition.client.pipeline(commands)
    }
}
