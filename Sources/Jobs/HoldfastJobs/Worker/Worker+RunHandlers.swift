import HoldfastRedis
import HoldfastRuntime
import Synchronization

extension Worker {
    /// Runs one handler after the other, until there is no job left or a handler was interrupted.
    func runHandlers(on runner: HandlerRunner, first: Execution) async {
        await withTaskGroup(of: Void.self) { group in
            group.addTask {
                var current: Execution? = first
                while let execution = current {
                    current = self.handlerReturned(execution, await self.callHandler(execution))
                }
            }
            group.addTask { await runner.interrupted.value { runner.interrupted.resolve(()) } }
            await group.next()
            group.cancelAll()
        }
    }

    private func handlerReturned(_ execution: Execution, _ outcome: Outcome) -> Execution? {
        let now = client.runtime.now
        let (next, wakesLoop, isDeadlineEarlier) = state.withLock {
            $0.machine.handlerReturned(execution, outcome, now)
        }
        if wakesLoop { loopWakeUp.signal() }
        if isDeadlineEarlier { timerWakeUp.signal() }
        return next
    }

    private func callHandler(_ execution: Execution) async -> Outcome {
        do {
            let payload = try JobPayload(
                field: execution.data, allowsPickle: handlers.interpreter?.allowsPickle == true)
            let function = try handlers.interpreter?.function(of: payload) ?? payload.function()
            let body = try handlers.body(for: function)
            try await passWitness(execution)
            let partition: WorkerPartition = partitions[execution.partition]
            let meta = UnsavedMeta(address: execution.address)
            let context = JobContext(
                jobID: execution.job, queue: execution.queue, function: function, executionID: execution.id,
                workerName: name, attempt: execution.attempt, token: execution.token, crashes: execution.crashes,
                runtime: client.runtime, deadline: execution.timeout.map { client.runtime.now.advanced(by: $0) },
                repetition: execution.repetition, workersLogger: logger, lease: execution.lease,
                store: client, client: partition.client, keys: partition.keys, locks: handlers.locks, unsavedMeta: meta,
                metaWriter: partition.metaWriter, shutdown: shutdownFlag)
            let probe = ChaosProbe.current?.following(function, of: handlers)
            probe?.beginJob(execution.job.text, function: function, payload: payload)
            let result: Result<[UInt8]?, any Error>
            do {
                result = .success(
                    try await traced(execution, function) {
                        guard let probe else { return try await body(payload, context) }
                        return try await probe.tracing(execution.job.text, function: function) {
                            try await body(payload, context)
                        }
                    })
            } catch {
                result = .failure(error)
            }
            probe?.end(execution.job.text, function: function)
            await partition.metaWriter.flush(meta)
            return .success(try result.get())
        } catch let error as RetryLater {
            return .later(reason: error.description, pause: error.pause, maximum: error.maximum)
        } catch is HandBack {
            return .unfinished(begun: true)
        } catch let error as PermanentFailure {
            return .failure(reason: error.description, retry: .never, kind: .init(isRefusal: error.isRefusal))
        } catch let error as UnsuitedWorker {
            return .failure(reason: error.description, retry: .policy, kind: .unsuited)
        } catch let error as ForeignFailure {
            return .failure(reason: error.description, retry: .policy, kind: .init(isRefusal: error.isRefusal))
        } catch let error as JobsError where [.pickled, .unreadable, .tooLarge].contains(error.code) {
            return .failure(reason: error.message, retry: .never)
        } catch {
            let reason: String = "\(type(of: error)): \(error)"
            return .failure(reason: reason, retry: .policy, kind: .init(isRefusal: JobResult.isRefusal(error)))
        }
    }
}
