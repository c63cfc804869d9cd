import Foundation
import HoldfastLocks
import HoldfastRedis

extension Interface {
    /// The keys on the servers of a sample: keys are places; their fields, members or values are lines.
    init(keysOf sample: Sample) async throws {
        for server in sample.locks.configuration.nodes + [sample.store.configuration] {
            let client = RedisClient(server)
            try await add(keysOf: client)
            await client.close()
        }
    }

    private mutating func add(keysOf client: RedisClient) async throws {
        for key in try await client.send(RedisCommand("KEYS", "*")).array ?? [] {
            let name = RedisArgument(key.bytes ?? [])
            // Keys that live for moments may be gone or not.
            let life = try await client.send(RedisCommand("PTTL", name)).integer ?? 0
            guard life == -1 || life >= 10_000 else { continue }
            let type = try await client.send(RedisCommand("TYPE", name)).text ?? ""
            let place = "\(type) \(Self.form(of: key))"
            switch type {
            case "hash": add(Self.fields(try await client.send(RedisCommand("HGETALL", name))), at: place)
            case "stream":
                let entry = try await client.send(RedisCommand("XREVRANGE", name, "+", "-", "COUNT", 1)).array?.first
                add(Self.fields(entry?.array?.last ?? .null), at: place)
            case "string": add(Self.form(of: try await client.send(RedisCommand("GET", name))), at: place)
            default:
                let command =
                    switch type {
                    case "list": RedisCommand("LRANGE", name, 0, -1)
                    case "set": RedisCommand("SMEMBERS", name)
                    default: RedisCommand("ZRANGE", name, 0, -1)
                    }
                add((try await client.send(command).array ?? []).map(Self.form), at: place)
            }
        }
    }

    private static func fields(_ reply: RedisReply) -> [String] {
        let parts = reply.array ?? []
        return stride(from: 0, to: parts.count - 1, by: 2).map { "\(form(of: parts[$0])): \(form(of: parts[$0 + 1]))" }
    }

    /// A text with its numbers, times and ids replaced by what they are: they differ from sample to sample.
    private static func form(of reply: RedisReply) -> String {
        guard let text = reply.text, text.allSatisfy({ $0.isASCII && !$0.isNewline }) else { return "BYTES" }
        if text == ProcessInfo.processInfo.hostName { return "HOST" }
        // Base64 of what zlib wrote, which differs from version to version.
        if text.wholeMatch(of: /eJ[A-Za-z0-9+\/]{6,}=*/) != nil { return "COMPRESSED" }
        return ordered(text)
            .replacing(/[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:.]+Z?/, with: "TIME")
            .replacing(/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|[0-9a-f]{32,}/, with: "ID")
            .replacing(/-?[0-9]+(\.[0-9]+)?/, with: "N")
    }

    /// JSON with its names in alphabetical order; other text as it is.
    private static func ordered(_ text: String) -> String {
        guard text.hasPrefix("{") || text.hasPrefix("["),
            let value = try? JSONSerialization.jsonObject(with: Data(text.utf8)),
            let data = try? JSONSerialization.data(
                withJSONObject: value, options: [.sortedKeys, .withoutEscapingSlashes])
        else { return text }
        return String(decoding: data, as: UTF8.self)
    }
}
