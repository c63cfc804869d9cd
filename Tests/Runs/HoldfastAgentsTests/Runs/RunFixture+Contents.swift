import HoldfastAgents
import HoldfastRedis

extension RunFixture {
    /// The keys of the store whose name or content has this text.
    func keys(containing text: String) async throws -> [String] {
        var found: [String] = []
        for key in (try await client.send(RedisCommand("KEYS", "*")).array ?? []).compactMap(\.text) {
            let name = RedisArgument(key)
            let read: RedisCommand =
                switch try await client.send(RedisCommand("TYPE", name)).text {
                case "hash": RedisCommand("HGETALL", name)
                case "list": RedisCommand("LRANGE", name, 0, -1)
                case "set": RedisCommand("SMEMBERS", name)
                case "zset": RedisCommand("ZRANGE", name, 0, -1)
                case "stream": RedisCommand("XRANGE", name, "-", "+")
                default: RedisCommand("GET", name)
                }
            let content = Self.texts(try await client.send(read))
            if ([key] + content).contains(where: { $0.contains(text) }) { found.append(key) }
        }
        return found.sorted()
    }

    private static func texts(_ reply: RedisReply) -> [String] {
        reply.array?.flatMap(texts) ?? [String(decoding: reply.bytes ?? [], as: UTF8.self)]
    }
}

extension RunRequest {
    init(_ agent: String = "test", _ input: String = "go", of customer: String, thread: String? = nil) {
        self.init(agent: agent, input: input, thread: thread)
        context = RunContext(["customer": customer])
    }
}

/// A model that answers as a closure says.
struct ClosureModel: Model {
    let answer: @Sendable (ModelRequest) async throws(ModelError) -> ModelResponse

    func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse { try await answer(request) }
}
