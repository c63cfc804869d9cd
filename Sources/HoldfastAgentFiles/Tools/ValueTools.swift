import HoldfastAgents
import HoldfastLocks
import HoldfastRedis
import HoldfastResources

/// Fenced values on the store, each under the lock of its name.
struct ValueTools: Sendable {
    /// What all names begin with.
    let prefix: String
    let store: RedisClient
    let locks: LockCluster

    private var name: JSONSchema { .string(length: 1...200, description: "The value's name") }

    var all: [any Tool] {
        [
            AnyTool(
                name: "read_value", description: "Reads a stored value. It is null if nobody has written it.",
                parameters: .object([.required("name", name)]), effect: .pure, body: read),
            AnyTool(
                name: "write_value", description: "Stores a value under a name, in place of the old one.",
                parameters: .object([
                    .required("name", name),
                    .required("value", .string(length: 0...1_000_000, description: "The value")),
                ]),
                effect: .fenced(resources: [prefix]), body: write),
        ]
    }

    private func resource(_ arguments: JSONValue) throws -> (LockName, RedisResource) {
        let name = prefix + (try arguments.word("name"))
        do { return (try LockName(name), try RedisResource(name, on: store)) } catch {
            throw ToolError.refused("\(error)")
        }
    }

    @Sendable private func read(_ arguments: JSONValue, _ context: ToolContext) async throws -> JSONValue {
        let (_, resource) = try resource(arguments)
        // The largest token is never stale, and reading does not raise the fence.
        let value = try await resource.read(.maximum)
        return try value.map(JSONValue.init(storedText:)) ?? .null
    }

    @Sendable private func write(_ arguments: JSONValue, _ context: ToolContext) async throws -> JSONValue {
        let (name, resource) = try resource(arguments)
        let key = try IdempotencyKey(context.idempotencyKey)
        let value = Array(try arguments.word("value").utf8)
        do {
            let receipt = try await locks.withLock(name, wait: .upTo(.seconds(15))) { lease in
                _ = try await resource.raise(to: lease.token)
                return try await resource.apply(value, token: lease.token, key: key)
            }
            return ["written": .integer(receipt.sequence)]
        } catch ResourceError.keyReused(let key) {
            throw ToolError.refused("the key \(key) was used for another value")
        }
    }
}
