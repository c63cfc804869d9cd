package import HoldfastAgents

/// An error of a step's code, as the journal keeps it beside the step's end.
struct KeptError: Codable {
    static let member: String = "swift_error"
    static let largest: Int = 64 << 10

    let type: String
    let value: JSONValue
}

extension StepFailure {
    /// The error that the step's code has thrown, if it has this type. A replay gets the same one.
    ///
    ///     } catch let failure as StepFailure {
    ///         guard let declined = failure.error(as: CardDeclined.self) else { throw failure }
    ///
    /// An error with more than 64 KiB of JSON is not kept.
    public func error<Failure: Error & Codable>(as type: Failure.Type) -> Failure? {
        guard let kept = try? kept?.restored(as: KeptError.self), kept.type == ToolError.name(of: type) else {
            return nil
        }
        return try? kept.value.restored(as: type)
    }
}

extension ToolContext {
    /// Keeps an error for ``StepFailure/error(as:)``.
    func keep(_ error: any Error) {
        guard let encodable = error as? any Encodable, let value = try? JSONValue(recording: encodable),
            value.bytes.count <= KeptError.largest,
            let kept = try? JSONValue(recording: KeptError(type: ToolError.name(of: type(of: error)), value: value))
        else { return }
        resultType?.value = [KeptError.member: kept]
    }

    package func keepingError<Value>(_ body: () async throws -> Value) async throws -> Value {
        do { return try await body() } catch {
            keep(error)
            guard error is any StepRefusal else { throw error }
            var refusal = ToolError.refused("\(error)")
            refusal.thrownType = ToolError.name(of: type(of: error))
            throw refusal
        }
    }
}
