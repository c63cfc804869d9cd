import HoldfastRedis
import HoldfastRuntime
import Synchronization

extension RunDriver {
    private enum Part: Sendable {
        case answer(Swift.Result<ModelResponse, ModelError>)
        case companion(Companion)
        case failed(RunError)
        case stop
    }

    /// What happened on the store while the model was busy.
    private struct Companion: Sendable {
        var journal: RunJournal?
        var news: [RunEntry] = []
    }

    /// Asks the model for its next answer, and plans the calls in it.
    /// - Returns: whether the run waits now, because the model does not answer.
    mutating func ask() async throws(RunError) -> Bool {
        // The store knows of a cancellation, and of what the other runs of a tree have used. A run without such
        // relatives saves the round trip if it has just made one.
        let isInTree: Bool = state.request?.parent != nil || state.calls.delegated != TokenUsage()
        if executor.journal.hasPending, isInTree || executor.journal.age > CallExecutor<RunState>.writeDelay {
            try await executor.commit()
            return false
        }
        // A message that came during the hand-off is for the model.
        if state.inbox.isEmpty, let answer = handedOver {
            state.end(.completed, "completed", text: answer)
            return false
        }
        if let reason = exhaustion {
            state.end(.stopped, reason)
            return false
        }
        if let rate = agent.modelRate, let request = state.request,
            let pause = try await store.reserve(rate, for: state.runID, of: agent.concurrency.customer(of: request))
        {
            return try await waitForTurn(pause)
        }
        let heard = state.heard + state.inbox.count
        let files: [ModelAttachment] = try await newestAttachments()
        var request = agent.request(state.conversation, state.loop, attachments: files, echoes: echoes)
        let output: AnswerOutput = AnswerOutput(turn: state.step + 1, executor.stream)
        defer { output.close() }
        request.onRetry = { output.retry(because: "\($0)") }
        let otherFailures = Mutex<[String]>([])
        request.onOtherFailure = { failure in otherFailures.withLock { $0.append(failure) } }
        executor.host.observe(.modelAsked(turn: state.step + 1, messages: request.messages.count))
        guard let result = try await answer(to: request, output) else { return false }
        switch result {
        case .success(let written):
            let response = WrittenJSON.found(in: written, request)
            await output.finish(with: response.text ?? "")
            executor.record(.answered(response, heard: heard))
            executor.host.observe(.modelAnswered(turn: state.step, response))
            // After a failure, the run's next result, wait or end does this.
            try? await executor.unpark()
            return false
        case .failure(.cancelled): return false
        case .failure(let error):
            await output.finish(with: "")
            if error.isTooLong, let relief {
                executor.record(relief)
                return false
            }
            var isOutage = error.isPassing
            if error.verdict == .refusedInput, state.request?.thread != nil || outage > .zero {
                let failure = await failureWithoutInput(request)
                if failure == nil { refusedCount = request.messages.count }
                isOutage = failure?.showsOutageAsProbe == true
            }
            let reasons = ["\(error)"] + otherFailures.withLock { $0 }
            return try await waitOut(error, isOutage: isOutage, reason: reasons.joined(separator: "; "))
        }
    }

    /// Providers refuse an empty account or a wrong setting with the same status as an input. So the conversation loses
    /// its newest input only if the same request succeeds without it.
    private func failureWithoutInput(_ refused: ModelRequest) async -> ModelError? {
        var probe = refused
        probe.messages = RefusedInput.probe(for: refused.messages) { agent.tools[$0]?.rules.isRead == true }
        probe.onRetry = nil
        do { _ = try await agent.model.complete(probe) } catch { return error }
        return nil
    }

    /// - Returns: whether the run waits without a worker.
    private mutating func waitForTurn(_ pause: Duration) async throws(RunError) -> Bool {
        guard pause > .seconds(1) else {
            try? await runtime.sleep(for: pause)
            return false
        }
        let event: RunEvent = .waiting("its turn under the model's limit of requests", isOutage: false)
        return try await executor.suspend(event, until: runtime.wallTime.advanced(by: pause))
    }

    /// Reads attachments, the newest first, until they fill a request.
    private mutating func newestAttachments() async throws(RunError) -> [ModelAttachment] {
        var (found, bytes): ([ModelAttachment], Int) = ([], 0)
        var seen: Set<String> = []
        for id in state.attachmentIDs.reversed()
        where bytes < [ModelAttachment].requestBytes && seen.insert(id).inserted {
            if attachments[id] == nil {
                let stored: ModelAttachment? = try await store.attachment(
                    id, of: state.runID, thread: state.request?.thread)
                attachments.updateValue(stored, forKey: id)
            }
            guard case let attachment?? = attachments[id] else { continue }
            found.append(attachment)
            bytes += attachment.bytes.count
        }
        return found.reversed()
    }

    /// What the run leaves out when the model cannot read the whole conversation: first earlier runs, then the ends of
    /// tool results. Nil if that does not help.
    private var relief: RunEvent? {
        RunMemory.surplus(in: state.loop.messages.prefix(state.older), of: agent)
            ?? state.loop.lowerResultLimit.map { .shortened(results: $0) }
    }

    /// The model's answer. Nil if the run was cancelled or reached its time limit before.
    private mutating func answer(
        to request: ModelRequest, _ output: AnswerOutput
    ) async throws(RunError) -> Swift.Result<ModelResponse, ModelError>? {
        let (model, journal, summary, runtime) = (agent.model, executor.journal, state.summary, runtime)
        let stop: RunStop = executor.host.stop
        let deadline = executor.deadline
        let parts = await withTaskGroup(of: Part.self) { group in
            group.addTask {
                do throws(ModelError) {
                    return .answer(
                        .success(try await AgentSpans.system.complete(request, by: model, onText: output.add)))
                } catch {
                    return .answer(.failure(error))
                }
            }
            group.addTask {
                var companion = Companion()
                do {
                    try await runtime.sleep(for: CallExecutor<RunState>.writeDelay)
                    if journal.hasPending {
                        var journal = journal
                        // The events may be written although the read of news is cancelled.
                        defer { companion.journal = journal }
                        companion.news = try await journal.commit(summary: summary)
                    }
                    try await runtime.sleep(until: deadline)
                } catch let error as RunError {
                    // The arrival of the answer cancels a call of the store, which is no failure.
                    guard case .store(let cause) = error, cause.code == .cancelled else { return .failed(error) }
                } catch {
                    // The model has answered.
                }
                return .companion(companion)
            }
            group.addTask {
                await stop.wait()
                return .stop
            }
            var parts: [Part] = []
            while let part = await group.next() {
                parts.append(part)
                // When one of the tasks ends, the others have nothing left to do.
                group.cancelAll()
            }
            return parts
        }
        var answer: Swift.Result<ModelResponse, ModelError>?
        for part in parts {
            switch part {
            case .answer(let result): answer = result
            case .companion(let companion):
                if let journal = companion.journal { executor.journal = journal }
                executor.apply(companion.news)
            case .failed(let error): throw error
            case .stop: break
            }
        }
        if stop.isRequested {
            executor.apply(try await executor.journal.look())
            // The store has lost the cancellation, and this execution would never wait for a model again.
            if state.calls.cancellation == nil { throw .forgotten(run: state.runID) }
        }
        return answer
    }

    /// The result of a call of the last turn, if its tool gives the answer of the whole run.
    private var handedOver: String? {
        for call in state.loop.steps.last?.calls ?? [] where agent.tools[call.call.tool]?.endsRun == true {
            if case .succeeded(let answer) = call.outcome { return answer.string ?? answer.text }
        }
        return nil
    }

    /// The limit that forbids another request to the model.
    private var exhaustion: String? {
        let journal: RunJournal = executor.journal
        if journal.isFull { return RunJournal.fullReason }
        if runtime.now >= executor.deadline { return executor.timeLimitReason }
        return state.account.exhaustion(below: journal.below, above: journal.leftAbove)
    }

    /// Lets the run wait if the model may answer later. Ends the run otherwise.
    private mutating func waitOut(_ error: ModelError, isOutage: Bool, reason: String) async throws(RunError) -> Bool {
        let next: Duration? = ModelOutage(pauses: state.outages).pause(retryAfter: nil, limit: outage)
        guard isOutage, let pause = next else {
            state.end(.failed, reason)
            return false
        }
        try await executor.commit()
        if state.calls.cancellation != nil { return false }
        let due = runtime.wallTime.advanced(by: pause)
        let event = RunEvent.waiting("the model: \(reason)", isOutage: true)
        var parking = Parking(Obstacle(.outage))
        parking.probe = Parking.Probe(earliest: due, now: runtime.wallTime)
        if case .refused(let status, _, _) = error { parking.cause = "\(status)" }
        return try await executor.suspend(event, until: due, parking: parking)
    }
}
