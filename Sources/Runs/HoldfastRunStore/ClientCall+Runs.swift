package import HoldfastJobs

extension ClientCall.Recorder {
    /// Records a call of ``AgentRuns``. A replay gets the same result or the same error.
    package func record<Value: Codable & Sendable>(
        _ name: String, _ arguments: [String: JSONValue], content: JSONValue = .null,
        _ send: @escaping @Sendable (_ key: String) async throws -> Value
    ) async throws(RunError) -> Value {
        do { return try await recordWait(name, arguments, content: content, send) } catch {
            throw RunError(recorded: error)
        }
    }

    /// Records a call without a result.
    package func recordAct(
        _ name: String, _ arguments: [String: JSONValue], _ send: @escaping @Sendable () async throws -> Void
    ) async throws(RunError) {
        _ = try await record(name, arguments) { _ in
            try await send()
            return JSONValue.null
        }
    }

    /// Records a call whose caller also expects a `CancellationError`.
    package func recordWait<Value: Codable & Sendable>(
        _ name: String, _ arguments: [String: JSONValue], content: JSONValue = .null,
        _ send: @escaping @Sendable (_ key: String) async throws -> Value
    ) async throws -> Value {
        let call = ClientCall(name, arguments, content: content) { key, _ in
            do { return try JSONValue(recording: try await send(key)) } catch {
                if let refusal = (error as? RunError)?.refusal ?? (error as? JobsError)?.refusal { throw refusal }
                throw error
            }
        }
        do { return try await record(call).restored() } catch let refusal as ClientCall.Refusal {
            throw RunError(recorded: refusal)
        }
    }

    /// An id or an idempotency key that each replay gets again, for a call that waits and so is no step itself.
    package func key(for name: String, content: JSONValue) async throws(RunError) -> String? {
        let call = ClientCall("run.id", ["name": .string(name)], content: content)
        do { return try await record(call).string } catch { throw RunError(recorded: error) }
    }
}

extension RunRequest {
    /// The input as a replay compares it.
    package var comparedInput: JSONValue { JSONValue(keepingDigits: Array(input.utf8)) ?? .string(input) }
}

extension RunFilter {
    /// The filter as a replay compares it. Its times are left out, because they usually come from the clock.
    package var compared: JSONValue { .texts(terms.joined() + statuses.map(\.rawValue)) }
}

extension RunError {
    fileprivate var refusal: ClientCall.Refusal? {
        switch self {
        case .invalid: ClientCall.Refusal("invalid", description)
        case .notFound: ClientCall.Refusal("notFound", description)
        case .wrongState: ClientCall.Refusal("wrongState", description)
        case .otherRequest(let run): ClientCall.Refusal("otherRequest", names: [run], description)
        case .threadBusy(let thread, let run): ClientCall.Refusal("threadBusy", names: [thread, run], description)
        case .changed, .lostOwnership, .forgotten, .damaged, .store: nil
        }
    }

    fileprivate init(recorded error: any Error) {
        let refusal = error as? ClientCall.Refusal
        switch (refusal?.code, refusal?.names.first, refusal?.names.last) {
        case ("invalid", _, _): self = .invalid("\(error)")
        case ("notFound", _, _): self = .notFound("\(error)")
        case ("otherRequest", let run?, _): self = .otherRequest(run: run)
        case ("threadBusy", let thread?, let run?): self = .threadBusy(thread: thread, run: run)
        default: self = error as? RunError ?? .wrongState("\(error)")
        }
    }
}
