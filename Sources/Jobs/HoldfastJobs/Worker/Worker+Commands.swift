import HoldfastRedis
import HoldfastRuntime
import Synchronization

extension Worker {
    /// Obeys RQ's commands until the task is cancelled. Redis does not keep them for a worker that is not listening, so
    /// ``JobAdministration/stop(_:)`` also writes what must not be missed into the job's record.
    func obeyCommands() async {
        let subscriber = client.subscriber { [client] channel, error in
            let message: String = "this worker hears no commands, because it may not subscribe to \(channel): "
            self.emit(.troubled(RedisError(.server, .answered, message + error.message, server: client.server)))
        }
        // A cluster passes these messages to all its nodes, so one connection hears those of every partition.
        _ = await partitions.concurrentMap { [self] partition in
            for await event in subscriber.messages(on: partition.keys.pubsub(name)) {
                guard case .message(let bytes) = event, let message = RemoteCommand(bytes) else { continue }
                await obey(message)
            }
        }
        // A cancelled task must still close its connection properly.
        try? await client.runtime.shielded { await subscriber.close() }
    }

    private func obey(_ message: RemoteCommand) async {
        let running = state.withLock { state in
            // A prefetched job would start in the place of a killed one, and be killed too.
            if case .killHorse = message { state.machine.returnPrefetched(client.runtime.now) }
            return state.machine.running
        }
        switch message {
        case .shutdown: shutdown()
        case .killHorse:
            for execution in running { interrupt(execution, .killed) }
            loopWakeUp.signal()
        case .stopJob(let job): await stop(running.filter { $0.job == job })
        case .stopExecution(let job, let id): await stop(running.filter { $0.job == job && $0.id == id })
        }
    }

    /// Records that the jobs were stopped, then cancels their handlers. In this order the server refuses the handlers'
    /// own outcomes.
    private func stop(_ executions: [Execution]) async {
        let reason = JobResult.encode(failure: JobAdministration.stopReason)
        for execution in executions {
            do {
                let arguments = JobScripts.Stop.arguments {
                    switch $0 {
                    case .job: RedisArgument(execution.job.text)
                    case .execution: RedisArgument(execution.id)
                    case .tellsWorkers: 0
                    case .reason: RedisArgument(reason)
                    }
                }
                let reply = try await partitions[execution.partition].run(JobScripts.stop, arguments)
                // No stop was recorded: the execution ended before, or the job is gone. Either way it is no longer this
                // worker's.
                interrupt(execution, JobAdministration.stops(reply).isEmpty ? .leaseLost : .stopped)
            } catch {
                // The stop was not recorded, so the job goes on. The operator sees that, and can repeat the request.
                emit(.troubled(error))
            }
        }
    }
}
