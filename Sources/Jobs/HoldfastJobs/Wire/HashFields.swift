import HoldfastRedis

/// Reads a reply in which names and values alternate.
enum HashFields {
    static func read(_ reply: RedisReply) -> [String: [UInt8]] {
        let parts = reply.array ?? []
        var fields: [String: [UInt8]] = [:]
        for index in stride(from: 0, to: parts.count - 1, by: 2) {
            if let name = parts[index].text, let value = parts[index + 1].bytes { fields[name] = value }
        }
        return fields
    }
}
