import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime

/// The values that workflows publish. Reading them needs no worker.
extension AgentRuns {
    /// The newest value of each name that a run has published, also after its end. If the workflow has continued as a
    /// new run, these are the values of the newest one.
    /// - Throws: ``RunError``, also `notFound`.
    public func published(by run: String) async throws(RunError) -> [String: JSONValue] {
        if let recorder = ClientCall.recorder {
            return try await recorder.record("run.published", ["run": .string(run)]) { _ in
                try await published(by: run)
            }
        }
        do throws(RunError) { return try await published(by: try await latest(of: run), only: nil) } catch {
            guard case .notFound = error, await relayFromOutboxes(run) else { throw error }
        }
        return try await published(by: try await latest(of: run), only: nil)
    }

    /// Returns the newest value of a name. It waits if the run has not published one yet.
    ///
    /// - Parameter patience: The longest wait.
    /// - Returns: nil if there is no value in time.
    /// - Throws: ``RunError``: `notFound`, and `wrongState` if the run ends without the value; `CancellationError`.
    public func value(_ name: String, of run: String, patience: Duration) async throws -> JSONValue? {
        if let recorder = ClientCall.recorder {
            // The list tells a published null from no value.
            let values = try await recorder.recordWait("run.value", ["run": .string(run), "name": .string(name)]) {
                _ -> [JSONValue] in
                try await value(name, of: run, patience: patience).map { [$0] } ?? []
            }
            return values.first
        }
        return try await awaitResult(of: run, patience: patience, missing: "publishing \(name.excerpt)") {
            try await published(by: try await latest(of: run), only: name)[name]
        }
    }

    private func published(by run: String, only name: String?) async throws(RunError) -> [String: JSONValue] {
        let text: String? = try await store.holding(run).field(RunField.published.rawValue, of: run)
        var numbers: [String: JSONValue] = text.flatMap { try? JSONValue(text: $0) }?.object ?? [:]
        if let name { numbers = numbers.filter { $0.key == name } }
        var values: [String: JSONValue] = [:]
        if name == nil || numbers.isEmpty,
            case .created(let request)? = try await entries(of: run, limit: 1).first?.event
        {
            values = Publications(request).values
        }
        let own: [(String, JSONValue?)] = try await Array(numbers).concurrentMap { pair throws(RunError) in
            (pair.key, try await result(inEntry: Int(pair.value.integer ?? 0), of: run))
        }
        for (name, value) in own { values[name] = value }
        return values
    }

    /// Nil if that entry is not the result of a step.
    func result(inEntry number: Int, of run: String) async throws(RunError) -> JSONValue? {
        let entry: RunEntry? = try await entries(of: run, after: number - 1, limit: 1).first
        guard case .ended(_, .succeeded(let value), _)? = entry?.event else { return nil }
        return value
    }

    /// Looks for something after each result of a step, until it is there.
    /// - Parameter missing: Says without what the run has ended.
    func awaitResult<Value>(
        of run: String, patience: Duration, missing: String, _ look: () async throws -> Value?
    ) async throws -> Value? {
        let deadline: Instant = client.runtime.now.advanced(by: patience)
        while true {
            let newest: String = try await latest(of: run)
            // The record is read first, so that no entry falls between the look and the wait.
            guard let record = try await committedRecord(of: newest) else { throw Self.notFound(newest) }
            if let value = try await look() { return value }
            if record.status.isOver {
                if try await latest(of: run) != newest { continue }
                throw try await store.holding(newest).refusal(
                    ofEnded: newest, otherwise: "the run \(newest) is \(record.status.rawValue), without \(missing)")
            }
            if client.runtime.now >= deadline { return nil }
            // After a failure, the next look reports it.
            _ = await client.runtime.race(until: deadline) {
                try? await follow(newest, after: record.entries) { entry in !entry.event.isResult }
            }
            try Task.checkCancellation()
        }
    }
}

extension RunEvent {
    fileprivate var isResult: Bool {
        switch self {
        case .ended, .finished: true
        default: false
        }
    }
}

extension RunStore {
    /// A field of a run's record, which may be in the archive.
    func field(_ name: String, of run: String) async throws(RunError) -> String? {
        let command: RedisCommand = RedisCommand(
            "HMGET", RedisArgument(recordKey(run)), RunField.status.argument, RedisArgument(name))
        return try await read(.run, run) { () async throws(RunError) -> [String?]? in
            let values: [RedisReply] = try await send(command).array ?? []
            return values.first?.text == nil ? nil : [values.last?.text]
        } archived: {
            [$0.fields[name]?.text]
        }?[0]
    }
}
