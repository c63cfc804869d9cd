import HoldfastRedis
import HoldfastRuntime

/// A node's steps for the versions of names. Beside a lock's key L, a name has two hashes:
///
/// - V, its version: the `stamp`, the last writer in `by`, and a field for each claim to write that no other write has
///   followed. `since` and `floor` are its ``NameAge``. Deleting V is always safe, because the next stamp is new.
/// - O, its open claims, by their ids: `w` to write or `r` to keep the name unchanged, followed by the holder. It has
///   no TTL, since a write may land at any time until its call has ended.
///
/// A plain holder of the lock, unlike one that makes claims, may write at any moment. So its grant deletes V, and the
/// name has no stamp while it holds the lock.
///
/// The node has one more hash, E: the `epoch` in which its stamps count, the `run` id of the incarnation that has that
/// epoch, and its ``ReadClock`` in `clock`. Deleting E is safe too, because a new clock begins at the time of day.
extension LockScripts {
    static let versions: [RedisScript] = [readVersions, claim, closeClaims]

    /// The first letter of the owner value of a holder that announces its writes with claims. Other values begin with a
    /// hexadecimal digit.
    static let claimingMark: String = "v"

    /// Reads the versions of names.
    ///
    /// KEYS: L, C, V and O of each name, node.
    /// ARGV: a random stamp for names without one, the TTL of V in ms, 1 to advance the clock else 0, run id.
    /// Returns: {1, epoch, clock, floor, for each name {stamp or '', last writer or '', since, floor}}; {-1, 0} this
    /// incarnation may not vote.
    /// Atomic: no plain grant comes between the look at the lock and the stamp.
    static let readVersions: RedisScript = RedisScript(
        name: "versions.read",
        """
        \(checkVote)
        \(readVersion)
        if ARGV[3] == '1' then clock = string.format('%.0f', redis.call('HINCRBY', epochKey, 'clock', 1)) end
        local found = {}
        for place = 1, #KEYS - 1, 4 do found[#found + 1] = version(place) end
        return {1, epoch, clock, floor, found}
        """)

    /// Stores a claim on names, and reads their versions and their other claims.
    ///
    /// KEYS: L, C, V and O of each name, node.
    /// ARGV: a random stamp for names without one, the TTL of V in ms, id, holder, `w` or `r` for each name as one
    /// text, run id.
    /// Returns: as ``readVersions``, with {id, claim, …} at the end of each name's list.
    /// Atomic: of two claims on a name, the later one sees the earlier one.
    static let claim: RedisScript = RedisScript(
        name: "versions.claim",
        """
        \(checkVote)
        \(readVersion)
        local found = {}
        for place = 1, #KEYS - 1, 4 do
            local mode, known = string.sub(ARGV[5], #found + 1, #found + 1), version(place)
            known[5] = redis.call('HGETALL', KEYS[place + 3])
            redis.call('HSET', KEYS[place + 3], ARGV[3], mode .. ARGV[4])
            if mode == 'w' and known[1] ~= '' then redis.call('HSET', KEYS[place + 2], ARGV[3], '') end
            found[#found + 1] = known
        end
        return {1, epoch, clock, floor, found}
        """)

    /// Closes the claims of one call. After a write the stamp is the id of the last claim, which its holder knows
    /// without asking, unless another write came in between.
    ///
    /// KEYS: V and O of each name, E.
    /// ARGV: the writer, or '' if the call had no effect; the TTL of V in ms; the ids, oldest first.
    /// Returns: 0.
    /// Atomic: nobody sees the old stamp without the claim.
    static let closeClaims: RedisScript = RedisScript(
        name: "versions.close",
        """
        for place = 1, #KEYS - 1, 2 do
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
                local clock = redis.call('HGET', KEYS[#KEYS], 'clock')
                if isLast and clock then redis.call('HSET', KEYS[place], 'stamp', ARGV[#ARGV], 'since', clock) end
                redis.call('PEXPIRE', KEYS[place], ARGV[2])
            end
        end
        return 0
        """)

    /// Lua: reads `epoch` and `clock`, and defines `version(place)` for the name whose L is KEYS[place]. Most reads
    /// write nothing, and need no sync. A name without a counter was never locked, unless the floor has risen since.
    private static let readVersion: String = """
        local epochKey = KEYS[#KEYS] .. '\(LockKeys.epochSuffix)'
        local incarnation, epoch, clock = unpack(redis.call('HMGET', epochKey, 'run', 'epoch', 'clock'))
        if incarnation ~= ARGV[#ARGV] then
            local time = redis.call('TIME')
            epoch, clock = string.sub(ARGV[#ARGV], 1, 8), time[1] .. string.format('%06d', time[2])
            redis.call('HSET', epochKey, 'run', ARGV[#ARGV], 'epoch', epoch, 'clock', clock)
        end
        local function version(place)
            local owner, key = redis.pcall('GET', KEYS[place]), KEYS[place + 2]
            if type(owner) == 'string' and \(isPlain("owner")) then return {'', '', clock, '0'} end
            local stamp, writer, since, above = unpack(redis.call('HMGET', key, 'stamp', 'by', 'since', 'floor'))
            if not stamp and not writer and redis.call('EXISTS', KEYS[place + 1]) == 0 then
                stamp, since, above = ARGV[1], '0', string.format('%.0f', floor)
                redis.call('HSET', key, 'stamp', stamp, 'since', since, 'floor', above)
            elseif not stamp or not since then
                stamp, since = stamp or ARGV[1], clock
                redis.call('HSET', key, 'stamp', stamp, 'since', since)
            end
            if redis.call('PTTL', key) < ARGV[2] - \(renewalStep.milliseconds) then
                redis.call('PEXPIRE', key, ARGV[2])
            end
            return {stamp, writer or '', since, above or '0'}
        end
        """

    /// A read renews the TTL of V only if so much of it has passed.
    static let renewalStep: Duration = .seconds(12 * 3600)

    /// Lua: lets a new incarnation keep the epoch of the `former` one. Its data must be complete. Both are expressions.
    static func keepEpoch(of former: String, for run: String) -> String {
        """
        if redis.call('HGET', KEYS[#KEYS] .. '\(LockKeys.epochSuffix)', 'run') == \(former) then
            redis.call('HSET', KEYS[#KEYS] .. '\(LockKeys.epochSuffix)', 'run', \(run))
        end
        """
    }

    /// Lua: deletes the version of `lock` if `owner` is a plain holder. Both are expressions. KEYS ends with the node.
    static func dropVersion(of lock: String, for owner: String) -> String {
        "if \(isPlain(owner)) then redis.call('DEL', KEYS[#KEYS] .. '\(LockKeys.versionInfix)' .. \(lock)) end"
    }

    private static func isPlain(_ owner: String) -> String { "string.byte(\(owner)) ~= \(Array(claimingMark.utf8)[0])" }
}
