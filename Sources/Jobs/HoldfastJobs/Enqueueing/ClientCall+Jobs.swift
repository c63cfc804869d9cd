package import HoldfastJSON
import HoldfastValues

extension ClientCall.Recorder {
    /// Records a call about jobs. A replay gets the same result or the same error.
    package func recordForJobs<Value: Codable & Sendable>(
        _ name: String, _ arguments: [String: JSONValue], content: JSONValue = .null,
        _ send: @escaping @Sendable (_ key: String, _ isRepeated: Bool) async throws -> Value
    ) async throws(JobsError) -> Value {
        let call = ClientCall(name, arguments, content: content) { key, isRepeated in
            do { return try JSONValue(recording: try await send(key, isRepeated)) } catch let error as JobsError {
                throw error.refusal ?? error
            }
        }
        do { return try await record(call).restored() } catch let refusal as ClientCall.Refusal {
            var error = JobsError(JobsError.Code(rawValue: refusal.code) ?? .invalid, refusal.description)
            error.ids = refusal.names.map(JobID.init(unchecked:))
            throw error
        } catch { throw JobsError(.wrongState, "\(error)") }
    }
}

extension JobsError {
    /// Nil if the call may have taken effect.
    package var refusal: ClientCall.Refusal? {
        code == .redis ? nil : ClientCall.Refusal(code.rawValue, names: ids.map(\.text), message)
    }
}
