import HoldfastAgents
import HoldfastJobs
import HoldfastRuntime
import Synchronization

extension CodeExecution {
    /// A run that has passed such a call under 0.5.0 has no step for it.
    private static let clientPatch: String = "holdfast: client calls are steps"
    /// The calls that wait for another run or a job.
    private static let waits: Set<String> = ["run.wait", "run.value", "job.result"]

    /// Makes a step of a call that the code makes on a client.
    func record(_ call: ClientCall) async throws -> JSONValue {
        var shown = call.arguments
        shown["digest"] = .string(Self.key(environment.mask.masked(call.content).ignoringOrder.text))
        let arguments = environment.mask.masked(JSONValue.object(shown))
        guard try await needsStep(call) else { return try await send(unrecorded: call, arguments) }
        let isCleanup = state.withLock { $0.halt != nil }
        // A call that waits has a timeout of its own.
        let tool = AnyTool(
            name: call.name, description: call.name, effect: call.repetition.effect, timeLimit: .seconds(1_000_000_000)
        ) { [environment, channel] _, context in
            let key = Self.key(context.idempotencyKey)
            guard let send = call.send else { return .string(key) }
            if Self.waits.contains(call.name) { await environment.vacateSuspectPlace() }
            if call.name == "run.start" { context.resultType?.value = ["only_starts": true] }
            let attempt: @Sendable () async throws -> JSONValue = { try await send(key, context.attempt > 1) }
            do {
                // The engine cuts off only pure steps, and a request may wait for its reply for ever.
                guard call.name == "run.request", !isCleanup else { return try await attempt() }
                guard let reply = try await channel.unlessCancelled(attempt) else { throw WorkflowPause() }
                return reply
            } catch let refusal as ClientCall.Refusal {
                context.keep(refusal)
                throw ToolError.notMade(refusal.description)
            }
        }
        let result = try await perform([StepOrder(tool, arguments)], .all(width: nil)).results[0]
        if result.isDropped { throw CancellationError() }
        if ["run.wait", "run.result"].contains(call.name), let run = call.arguments["run"]?.string {
            state.withLock { $0.failures.add(result.entry, of: call.name, about: run) }
        }
        do { return try result.result(of: call.name).get() } catch {
            if let refusal = error.error(as: ClientCall.Refusal.self) { throw refusal }
            throw error
        }
    }

    /// A cancelled run makes no more steps outside of a cleanup, but its code may still have to tell others.
    private func needsStep(_ call: ClientCall) async throws -> Bool {
        if state.withLock({ $0.halt != nil }) {
            if Branch.current.isCleanup || environment.isCheck { return true }
            return try await !environment.runtime.shielded { [environment] in
                try await environment.runs.isCancelled(environment.run)
            }
        }
        let cancelsItself = call.name == "run.cancel" && call.arguments["run"]?.string == environment.run
        return cancelsItself ? environment.isCheck : channel.isPatched(Self.clientPatch)
    }

    /// The key is equal in all later replays, so that they find this call while the store remembers it.
    private func send(unrecorded call: ClientCall, _ arguments: JSONValue) async throws -> JSONValue {
        let subject = "\(environment.run)\n\(Branch.current.author.path)\n\(call.name)\n\(arguments.text)"
        let key = Self.key("\(count(.call(subject))) \(subject)")
        guard let send = call.send else { return .string(key) }
        return try await ClientCall.unrecorded { try await send(key, false) }
    }

    static func key(_ text: String) -> String { String(RunNames.digest(text).prefix(32)) }
}

extension ClientCall.Repetition {
    fileprivate var effect: ToolEffect {
        switch self {
        case .pure: .pure
        case .idempotent: .idempotent
        case .unprotected: .unprotected(onUnknown: .askHuman)
        }
    }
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
