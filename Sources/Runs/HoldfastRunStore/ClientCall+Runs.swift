package import HoldfastJobs

extension ClientCall.Recorder {
    /// Records a call of ``AgentRuns``. A replay gets the same result or the same error.
    func record(
        _ name: String, _ arguments: [String: JSONValue], content: JSONValue,
        _ send: @escaping @Sendable (_ key: String) async throws -> JSONValue
    ) async throws(RunError) -> JSONValue {
        let call = ClientCall(name, arguments, content: content) { key, _ in
            do { return try await send(key) } catch let error as RunError {
                if let refusal = error.refusal { throw refusal }
                throw error
            }
        }
        do { return try await record(call) } catch { throw RunError(recorded: error) }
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
