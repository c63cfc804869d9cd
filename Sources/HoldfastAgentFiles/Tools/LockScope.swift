import HoldfastAgents
import HoldfastLocks

/// Holds a tool's locks around its calls.
struct LockScope: Sendable {
    let locks: LockCluster
    let names: [Template]
    let timeLimit: Duration

    /// - Throws: What `body` throws; `ToolWait` if others hold the locks, so that the run waits without a worker.
    func run(
        _ arguments: JSONValue, _ context: ToolContext,
        _ body: @escaping @Sendable (Lease?) async throws -> JSONValue
    ) async throws -> JSONValue {
        if names.isEmpty { return try await body(nil) }
        let filled = try names.map { template throws(ToolError) in
            try template.filled(argument: arguments.word, variable: { _ throws(ToolError) in "" })
        }
        return try await locks.withLocks(filled, for: context, timeLimit: timeLimit, body)
    }
}

extension JSONValue {
    /// An argument as a text has it.
    func word(_ name: String) throws(ToolError) -> String {
        switch self[name] {
        case .string(let text)?: text
        case .integer, .number, .bool: self[name]?.text ?? ""
        default: throw .refused("the argument \(name) must be a text or a number here")
        }
    }
}
