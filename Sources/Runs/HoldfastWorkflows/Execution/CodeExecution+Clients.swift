import HoldfastAgents
import HoldfastJobs
import Synchronization

extension CodeExecution {
    /// A run that has passed such a call under 0.5.0 has no step for it.
    private static let clientPatch: String = "holdfast: client calls are steps"

    /// Makes a step of a call that the code makes on a client.
    func record(_ call: ClientCall) async throws -> JSONValue {
        var shown = call.arguments
        shown["digest"] = .string(Self.key(driver.mask.masked(call.content).ignoringOrder.text))
        let arguments = driver.mask.masked(JSONValue.object(shown))
        if state.withLock({ $0.halt == nil }), !channel.isPatched(Self.clientPatch) {
            return try await send(unrecorded: call, arguments)
        }
        let tool = AnyTool(name: call.name, description: call.name, effect: call.send == nil ? .pure : .idempotent) {
            _, context in
            let key = Self.key(context.idempotencyKey)
            guard let send = call.send else { return .string(key) }
            if call.name == "run.start" { context.resultType?.value = ["only_starts": true] }
            do { return try await send(key, context.attempt > 1) } catch let refusal as ClientCall.Refusal {
                context.keep(refusal)
                throw ToolError.notMade(refusal.description)
            }
        }
        let result = try await perform([StepOrder(tool, arguments)], .all(width: nil)).results[0]
        if result.isDropped { throw CancellationError() }
        do { return try result.result(of: call.name).get() } catch {
            if let refusal = error.error(as: ClientCall.Refusal.self) { throw refusal }
            throw error
        }
    }

    /// The key is equal in all later replays, so that they find this call while the store remembers it.
    private func send(unrecorded call: ClientCall, _ arguments: JSONValue) async throws -> JSONValue {
        let subject = "\(driver.run)\n\(Branch.current.author.path)\n\(call.name)\n\(arguments.text)"
        let key = Self.key("\(count(.call(subject))) \(subject)")
        guard let send = call.send else { return .string(key) }
        return try await ClientCall.$inheritedRecorder.withValue(nil) { try await send(key, false) }
    }

    static func key(_ text: String) -> String { String(RunNames.digest(text).prefix(32)) }
}

extension JSONValue {
    /// The arguments of a job may have a set, whose order differs in each execution.
    fileprivate var ignoringOrder: JSONValue {
        switch self {
        case .array(let elements):
            .array(
                elements.map(\.ignoringOrder).map { (text: $0.text, value: $0) }.sorted { $0.text < $1.text }.map(
                    \.value))
        case .object(let members): .object(members.mapValues(\.ignoringOrder))
        default: self
        }
    }
}
