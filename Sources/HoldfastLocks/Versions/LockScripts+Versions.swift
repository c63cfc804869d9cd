import HoldfastRedis

/// A node's steps for the versions of names. Beside a lock's key L, a name has two hashes:
///
/// - V, its version: the `stamp`, the last writer in `by`, and a field for each claim to write that no other write has
///   followed. Deleting V is always safe, because the next stamp is new.
/// - O, its open claims, by their ids: `w` to write or `r` to keep the name unchanged, followed by the holder. It has
///   no TTL, since a write may land at any time until its call has ended.
///
/// A plain holder of the lock, unlike one that makes claims, may write at any moment. So its grant deletes V, and the
/// name has no stamp while it holds the lock.
extension LockScripts {
    static let versions: [RedisScript] = [readVersions, claim, closeClaims]

    /// The first letter of the owner value of a holder that announces its writes with claims. Other values begin with a
    /// hexadecimal digit.
    static let claimingMark: String = "v"

    /// Reads the versions of names.
    ///
    /// KEYS: L, V and O of each name, node.
    /// ARGV: a random stamp for names without one, the TTL of V in ms, run id.
    /// Returns: {1, for each name {stamp or '', last writer or ''}}; {-1, 0} this incarnation may not vote.
    /// Atomic: no plain grant comes between the look at the lock and the stamp.
    static let readVersions: RedisScript = RedisScript(
        name: "versions.read",
        """
        \(checkVote)
        \(readVersion)
        local found = {}
        for place = 1, #KEYS - 1, 3 do found[#found + 1] = version(place) end
        return {1, found}
        """)

    /// Stores a claim on names, and reads their versions and their other claims.
    ///
    /// KEYS: L, V and O of each name, node.
    /// ARGV: a random stamp for names without one, the TTL of V in ms, id, holder, `w` or `r` for each name as one
    /// text, run id.
    /// Returns: {1, for each name {stamp or '', last writer or '', {id, claim, …}}}; {-1, 0} this incarnation may not
    /// vote.
    /// Atomic: of two claims on a name, the later one sees the earlier one.
    static let claim: RedisScript = RedisScript(
        name: "versions.claim",
        """
        \(checkVote)
        \(readVersion)
        local found = {}
        for place = 1, #KEYS - 1, 3 do
            local mode, known = string.sub(ARGV[5], #found + 1, #found + 1), version(place)
            known[3] = redis.call('HGETALL', KEYS[place + 2])
            redis.call('HSET', KEYS[place + 2], ARGV[3], mode .. ARGV[4])
            if mode == 'w' and known[1] ~= '' then redis.call('HSET', KEYS[place + 1], ARGV[3], '') end
            found[#found + 1] = known
        end
        return {1, found}
        """)

    /// Closes the claims of one call. After a write the stamp is the id of the last claim, which its holder knows
    /// without asking, unless another write came in between.
    ///
    /// KEYS: V and O of each name.
    /// ARGV: the writer, or '' if the call had no effect; the TTL of V in ms; the ids, oldest first.
    /// Returns: 0.
    /// Atomic: nobody sees the old stamp without the claim.
    static let closeClaims: RedisScript = RedisScript(
        name: "versions.close",
        """
        for place = 1, #KEYS, 2 do
            local wrote = false
            for _, claim in ipairs(redis.call('HMGET', KEYS[place + 1], unpack(ARGV, 3))) do
                wrote = wrote or claim and ARGV[1] ~= '' and string.sub(claim, 1, 1) == 'w'
            end
            local isLast = wrote and redis.call('HEXISTS', KEYS[place], ARGV[#ARGV]) == 1
            -- A node without memory allows the HSET only after another write.
            if wrote then redis.call('DEL', KEYS[place]) else redis.call('HDEL', KEYS[place], unpack(ARGV, 3)) end
            redis.call('HDEL', KEYS[place + 1], unpack(ARGV, 3))
            if wrote then
                redis.call('HSET', KEYS[place], 'by', ARGV[1])
                if isLast then redis.call('HSET', KEYS[place], 'stamp', ARGV[#ARGV]) end
                redis.call('PEXPIRE', KEYS[place], ARGV[2])
            end
        end
        return 0
        """)

    /// Lua: defines `version(place)` for the name whose L is KEYS[place]. Most reads write nothing, and need no sync.
    private static let readVersion: String = """
        local function version(place)
            local owner, key = redis.pcall('GET', KEYS[place]), KEYS[place + 1]
            if type(owner) == 'string' and \(isPlain("owner")) then return {'', ''} end
            local known = redis.call('HMGET', key, 'stamp', 'by')
            if not known[1] then redis.call('HSET', key, 'stamp', ARGV[1]) end
            if redis.call('PTTL', key) * 2 < ARGV[2] + 0 then redis.call('PEXPIRE', key, ARGV[2]) end
            return {known[1] or ARGV[1], known[2] or ''}
        end
        """

    /// Lua: deletes the version of `lock` if `owner` is a plain holder. Both are expressions. KEYS ends with the node.
    static func dropVersion(of lock: String, for owner: String) -> String {
        "if \(isPlain(owner)) then redis.call('DEL', KEYS[#KEYS] .. '\(LockKeys.versionInfix)' .. \(lock)) end"
    }

    private static func isPlain(_ owner: String) -> String { "string.byte(\(owner)) ~= \(Array(claimingMark.utf8)[0])" }
}
