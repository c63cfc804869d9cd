import HoldfastAgents
import HoldfastLocks
import HoldfastRedis
import HoldfastResources

/// Tools for texts that many hosts share. The lock of the same name protects each.
struct ValueTools: Sendable {
    let locks: HostLocks
    let store: RedisClient
    /// See ``HoldfastTools/init(locks:store:isShared:)``.
    var isShared = false

    var all: [AnyTool] { [read, write] }

    private static let name = Parameter.name("The name of the text and of its lock, for example notes/today")
    private static let ownToken = JSONSchema.Property.optional(
        "token",
        .integer(1...FencingToken.maximum.rawValue, description: "The token of acquire_lock, if you hold the lock"))

    private var read: AnyTool {
        AnyTool(
            name: "read_value",
            description: """
                Reads a text that is shared with others. To change it, call acquire_lock with the same name first, and \
                read it after that: before, somebody else may still change it. The value is null if nobody has written \
                it yet.
                """,
            parameters: .object([Self.name] + (isShared ? [Self.ownToken] : [])), effect: .pure
        ) { arguments, _ in
            let name = try LockTools.lockName(arguments)
            let held = locks[name].flatMap { held in
                !isShared || held.lease.token.rawValue == arguments["token"]?.integer ? held : nil
            }
            let value = try await perform { () async throws(ResourceError) in
                let resource = try RedisResource(name.text, on: store)
                // The holder of the lock also ends the writes of earlier holders.
                if let held { return try await resource.raise(to: held.lease.token) }
                return try await resource.read(.maximum)
            }
            return [
                "name": .string(name.text),
                "value": try value.map(JSONValue.init(storedText:)) ?? .null,
                "you_may_write": .bool(held != nil),
            ]
        }
    }

    private var write: AnyTool {
        AnyTool(
            name: "write_value",
            description: """
                Replaces a text that is shared with others. You need the token of a lock: if you have none, call \
                acquire_lock with the same name first, not this tool. Then call read_value, and give the token of \
                acquire_lock here. If the call is refused, nothing was written.
                """,
            parameters: .object([
                Self.name,
                Parameter.token(
                    "The token that acquire_lock returned for this name. If you have none, call acquire_lock first"),
                .required("value", .string(length: 0...1_000_000, description: "The whole new text")),
            ]), effect: .fenced(resources: ["the value called name"])
        ) { arguments, context in
            let name = try LockTools.lockName(arguments)
            let token = FencingToken(rawValue: arguments.number("token"))
            guard let held = locks[name], held.lease.token == token else {
                throw ToolError.refused(
                    """
                    Nothing was written: you do not hold the lock \(name) with the token \(token). Call acquire_lock \
                    with this name, then read_value, since others may have changed the value, and write with the new \
                    token.
                    """)
            }
            let receipt = try await perform { () async throws(ResourceError) in
                try await RedisResource(name.text, on: store).apply(
                    Array(arguments.text("value").utf8), token: token, key: IdempotencyKey(context.idempotencyKey))
            }
            return ["name": .string(name.text), "written": true, "version": .integer(receipt.sequence)]
        }
    }

    private func perform<Value>(
        _ body: () async throws(ResourceError) -> Value
    ) async throws(ToolError) -> Value {
        do { return try await body() } catch {
            switch error {
            case .stale:
                throw .refused(
                    "Nothing was written: another holder has taken the lock since. Call acquire_lock again. (\(error))")
            case .unavailable: throw .outcomeUnknown(error.description)
            case .invalid, .refused, .keyReused: throw .refused(error.description)
            }
        }
    }
}
