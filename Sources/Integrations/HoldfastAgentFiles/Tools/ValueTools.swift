import HoldfastAgents
import HoldfastRedis
import HoldfastResources

/// Fenced values on the store, each under the lock of its name.
struct ValueTools: Sendable {
    /// What all names begin with.
    let prefix: String
    let store: RedisClient

    private var name: JSONSchema { .string(length: 1...200, description: "The value's name") }

    var all: [any Tool] {
        var reader: AnyTool = AnyTool(
            name: "read_value", description: "Reads a stored value. It is null if nobody has written it.",
            parameters: .object([.required("name", name)]), effect: .pure, body: read)
        var writer: AnyTool = AnyTool(
            name: "write_value", description: "Stores a value under a name, in place of the old one.",
            parameters: .object([
                .required("name", name),
                .required("value", .string(length: 0...1_000_000, description: "The value")),
            ]),
            effect: .fenced(resources: [prefix]), body: write)
        reader.sharedNames = SharedNames(reads: ["\(prefix){name}"])
        // A lock is checked like a write, and also works in a run that is not durable.
        writer.sharedNames = SharedNames(locks: ["\(prefix){name}"])
        return [reader, writer]
    }

    private func resource(_ arguments: JSONValue) throws(ToolError) -> RedisResource {
        let name: String = prefix + (try arguments.word("name"))
        do { return try RedisResource(name, on: store) } catch { throw .refused("\(error)") }
    }

    @Sendable private func read(_ arguments: JSONValue, _ context: ToolContext) async throws -> JSONValue {
        let resource: RedisResource = try resource(arguments)
        // The largest token is never stale, and reading does not raise the fence.
        let value = try await resource.read(.maximum)
        return try value.map(JSONValue.init(storedText:)) ?? .null
    }

    @Sendable private func write(_ arguments: JSONValue, _ context: ToolContext) async throws -> JSONValue {
        let resource: RedisResource = try resource(arguments)
        guard let token = context.token else { preconditionFailure("a tool with a lock is called under it") }
        let key = try IdempotencyKey(context.idempotencyKey)
        let value = Array(try arguments.word("value").utf8)
        _ = try await resource.raise(to: token)
        do {
            let receipt = try await resource.apply(value, token: token, key: key)
            return ["written": .integer(receipt.sequence)]
        } catch {
            guard case .keyReused(let key) = error else { throw error }
            throw ToolError.refused("the key \(key) was used for another value")
        }
    }
}
