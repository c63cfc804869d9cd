import HoldfastAgents
import HoldfastLocks
import HoldfastRedis
import HoldfastWorkflows

/// Texts by their keys, in the order of the keys, behind one fence. Frameworks keep their checkpoints in it.
struct FencedMap: Sendable {
    private static let longestName: Int = 1024
    /// The most entries that one request for a range returns.
    private static let page: Int64 = 200

    private let name: String
    private let map: StoredMap

    init(_ name: String, in runs: AgentRuns) async throws {
        guard (1...Self.longestName).contains(name.utf8.count) else {
            throw BridgeError(.invalid, "the name of a map must have 1 to \(Self.longestName) bytes")
        }
        (self.name, map) = (name, try await runs.map(name))
    }

    func write(_ fields: Fields) async throws -> JSONValue {
        let token: Int64? = try fields.optionalInteger("token")
        guard (1...FencingToken.maximum.rawValue).contains(token ?? 1) else {
            throw BridgeError(.invalid, "token must be 1 to \(FencingToken.maximum)")
        }
        var arguments: [RedisArgument] = [token.map { RedisArgument($0) } ?? "", fields.flag("clear") ? 1 : 0]
        for key in try fields.texts("delete") { arguments += ["delete", RedisArgument(key), ""] }
        let changes: [(RedisArgument, [String: String])] = [
            ("add", try fields.textsByName("add")), ("put", try fields.textsByName("put")),
        ]
        let reply: RedisReply = try await map.write(StoredMap.writeScript) { stored in
            var all: [RedisArgument] = arguments
            for (change, values) in changes {
                for (key, value) in values { all += [change, RedisArgument(key), stored(key, value)] }
            }
            return all
        }
        if fields.flag("clear") { try await map.settle() }
        guard let fence = reply.text, !fence.isEmpty else { return .null }
        throw BridgeError(
            .staleToken,
            "\(name): the token \(token ?? 0) is stale; a later holder has used the map with token \(fence)")
    }

    func read(_ fields: Fields) async throws -> JSONValue {
        let wanted: [String] = try fields.texts("keys")
        if wanted.isEmpty { return [] }
        let found: [RedisReply] = try await map.run(StoredMap.readScript, wanted.map { RedisArgument($0) }).array ?? []
        return .array(try zip(wanted, found).map { .text(try map.value(of: $0, $1)) })
    }

    /// - Returns: pairs of key and value, and whether there may be more.
    func range(_ fields: Fields) async throws -> JSONValue {
        let prefix: [UInt8] = Array((try fields.optionalText("prefix") ?? "").utf8)
        let (inclusive, exclusive): ([UInt8], [UInt8]) = ([UInt8(ascii: "[")], [UInt8(ascii: "(")])
        // UTF-8 never has the byte 255.
        var (lower, upper): ([UInt8], [UInt8]) = (inclusive + prefix, prefix + [255])
        if let after = try fields.optionalText("after"), !after.utf8.lexicographicallyPrecedes(prefix) {
            lower = exclusive + after.utf8
        }
        if let before = try fields.optionalText("before"), before.utf8.lexicographicallyPrecedes(upper) {
            upper = Array(before.utf8)
        }
        let limit: Int64 = min(max(try fields.optionalInteger("limit") ?? Self.page, 0), Self.page)
        let arguments: [RedisArgument] = [
            RedisArgument(lower), RedisArgument(exclusive + upper), fields.flag("reverse") ? 1 : 0,
            RedisArgument(limit),
        ]
        var pairs: [[String]] = try await (map.run(Self.range, arguments).array ?? []).map { pair in
            let key: String = pair.array?.first?.text ?? ""
            return [key, try map.value(of: key, pair.array?.last) ?? ""]
        }
        let end: String = String(decoding: upper.flatMap { $0 == 255 ? Array("\u{10FFFF}".utf8) : [$0] }, as: UTF8.self)
        // One more than the limit, because the lower bound may be outside.
        let archived: [String] = try await map.archivedKeys(
            from: String(decoding: lower.dropFirst(), as: UTF8.self), before: end, isReversed: fields.flag("reverse"),
            limit: Int(limit) + 1)
        if !archived.isEmpty {
            let stored: Set<String> = Set(pairs.map { $0[0] })
            pairs += archived.filter { exclusive + $0.utf8 != lower && !stored.contains($0) }.map { [$0, ""] }
            pairs.sort { $0[0].utf8.lexicographicallyPrecedes($1[0].utf8) }
            pairs = Array((fields.flag("reverse") ? pairs.reversed() : pairs).prefix(Int(limit)))
        }
        let entries: [JSONValue] = pairs.map { .array($0.map(JSONValue.string)) }
        return ["entries": .array(entries), "more": .bool(limit > 0 && pairs.count == limit)]
    }

    /// Reads entries in the order of their keys.
    ///
    /// - KEYS: none; see `StoredMap.lua`.
    /// - ARGV: prefix; the map; the lower and the upper bound, as for ZRANGEBYLEX; 1 to begin at the upper one; the
    ///   most entries.
    /// - Returns: pairs of key and value.
    static let range: RedisScript = RedisScript(
        ofRuns: "map.range", parameters: "map",
        StoredMap.lua + """
            local found
            if ARGV[5] == '1' then
              found = redis.call('ZREVRANGEBYLEX', keys.order, ARGV[4], ARGV[3], 'LIMIT', 0, ARGV[6])
            else
              found = redis.call('ZRANGEBYLEX', keys.order, ARGV[3], ARGV[4], 'LIMIT', 0, ARGV[6])
            end
            for at, key in ipairs(found) do found[at] = { key, redis.call('HGET', keys.values, key) } end
            return found
            """)
}
