package import HoldfastRedis

/// The lock protocol's steps at one node. Redis runs one script at a time, which makes each step atomic at its node.
/// Guarantees across nodes come from majorities, which always share a node.
///
/// `L` is the key of the owner value, `C` the key of the counter, `node` the node's record (see ``LockKeys``). Several
/// names are locked together, all or none of them, with one token that is larger than all of their counters. For each
/// name the result is the same as for a lock of its own. Numbers stay below 2^53.
///
/// Writers have even tokens, and readers have odd ones. A reader needs a number above the last writer's: when the
/// reader has raised the fence of a resource, writes that this writer still sends are refused. Readers with no writer
/// between them share a number.
///
/// The high-water mark is written in advance, in steps of 1024, so that only few grants have to write it. A floor that
/// is copied from it may be higher than necessary, which is safe.
///
/// The usual answer is a single integer, which stands for {1, integer}. Creating an array costs the node as much as a
/// small command.
package enum LockScripts {
    static let all =
        exclusive + shared + line + nextToken + [vacant, keep, withdraw] + admission + versions + [
            admitStore, MarkLog.script,
        ]
    static let exclusive = [grant, confirm, extend, release, together]

    /// Grants free locks to one owner, and raises their counters above the node's floor.
    ///
    /// KEYS: L of each name, C of each name, node.
    /// ARGV: owner value, TTL in ms, ticket (0 for none), for a slot the L of its semaphore's line, run id of the
    /// incarnation that the client is connected to.
    /// Returns: the token; {0, ms left or -1} one is held by another; {-3, ms left} one is held by readers;
    /// {-4, ms left} an earlier ticket is in the way; {-1, 0} this incarnation may not vote; {-2, maximum} the TTL
    /// exceeds the cluster's maximum.
    /// Atomic: no client sees a lock that is taken but has the old counter, or only some of the locks taken. The
    /// high-water mark is never below a grant.
    package static let grant = RedisScript(
        name: "grant",
        """
        \(checkVote)
        local key, argument, names = 0, 0, (#KEYS - 1) / 2
        local mayHaveLine, semaphore = true, ARGV[5] and ARGV[4]
        \(grantStep)
        """)

    /// Lua: a grant of `names` locks. Their keys follow KEYS[key], and the arguments follow ARGV[argument].
    /// `mayHaveLine` is false if nobody waits, and `semaphore` is set for a slot.
    static let grantStep = """
        \(checkTTL("ARGV[argument + 2]"))
        for place = key + 1, mayHaveLine and key + names or 0 do
            local lock = semaphore or KEYS[place]
            \(checkTurn(of: "ARGV[argument + 3]", isReader: false))
        end
        for place = key + 1, key + names do
            if not redis.call('SET', KEYS[place], ARGV[argument + 1], 'NX', 'PX', ARGV[argument + 2]) then
                local left = redis.call('PTTL', KEYS[place])
                local code = 0
                if redis.call('TYPE', KEYS[place]).ok == 'zset' then
                    \(now)
                    \(dropReaders)
                    local mark = redis.call('ZSCORE', KEYS[place], 'writer')
                    code = -3
                    if redis.call('ZCARD', KEYS[place]) == (mark and 1 or 0) then
                        redis.call('SET', KEYS[place], ARGV[argument + 1], 'PX', ARGV[argument + 2])
                        code = 1
                    end
                end
                if code ~= 1 then
                    for taken = key + 1, place - 1 do redis.call('DEL', KEYS[taken]) end
                    return {code, left}
                end
            end
        end
        for place = key + 1, key + names do \(dropVersion(of: "KEYS[place]", for: "ARGV[argument + 1]")) end
        local next = redis.call('INCRBY', KEYS[key + names + 1], '2')
        local before = next - 2
        if before < floor then before = floor end
        for place = key + names + 2, key + names * 2 do
            before = math.max(before, tonumber(redis.call('GET', KEYS[place]) or 0))
        end
        local token = before + 2 - before % 2
        if token >= 9007199254740991 then return redis.error_reply('EXHAUSTED the fencing counter has reached 2^53') end
        for place = key + names + 1, key + names * 2 do
            if place > key + names + 1 or token ~= next then
                redis.call('SET', KEYS[place], string.format('%.0f', token))
            end
        end
        \(raiseHigh)
        return token
        """

    /// Stores the token that the attempt chose, if the node still holds the locks for it. A holder that passes the lock
    /// on uses the next token itself, so this ends its reservation for a hand-over.
    ///
    /// KEYS: L of each name, C of each name, node.
    /// ARGV: owner value, token, run id.
    /// Returns: the token, which the node stores; {0, 0} it no longer holds the locks for this owner, or has counted
    /// further; {-1, 0} this incarnation may not vote.
    /// Atomic: the check of the holder and the write are one step. Without the check a slow attempt could store its
    /// token after the node granted the same number to another attempt.
    static let confirm = RedisScript(
        name: "confirm",
        """
        \(checkVote)
        local names = (#KEYS - 1) / 2
        local token = tonumber(ARGV[2])
        for place = 1, names do
            if redis.pcall('GET', KEYS[place]) ~= ARGV[1] then return {0, 0} end
            if tonumber(redis.call('GET', KEYS[names + place]) or 0) > token then return {0, 0} end
        end
        for place = 1, names do redis.call('SET', KEYS[names + place], ARGV[2]) end
        redis.call('DEL', \(reservationKey("KEYS[1]")))
        \(raiseHigh)
        return token
        """)

    /// Renews a lease at a node that holds it. Restores it at a node that lost it, if no other owner got the lock
    /// there.
    ///
    /// A node whose counter is above the token no longer counts, even if it holds the key. It may have granted the lock
    /// to another owner, lost that key, and restored the lock for this owner; and the other owner's token may have been
    /// issued since. The exception is a counter that the holder has raised itself; see ``reserve``.
    ///
    /// KEYS: L of each name, C of each name, node.
    /// ARGV: owner value, token, TTL in ms, run id.
    /// Returns: 0 renewed; {2, 0} a key was gone and is set again: it counts from the next round on only; {0, ms left
    /// or -1} another owner has a lock, or was granted it in between; {-1, 0} this incarnation may not vote.
    /// Atomic: no lock can be granted between the check and the renewal.
    static let extend = RedisScript(
        name: "extend",
        """
        \(checkVote)
        local names = (#KEYS - 1) / 2
        local token = tonumber(ARGV[2])
        local complete, isReserved = true, false
        \(hasReserved)
        for place = 1, names do
            local owner = redis.pcall('GET', KEYS[place])
            if not owner then complete = false
            elseif owner ~= ARGV[1] then return {0, redis.call('PTTL', KEYS[place])} end
            local counter = redis.call('GET', KEYS[names + place])
            if tonumber(counter or 0) > token then
                isReserved = owner and hasReserved(KEYS[place], owner, counter)
                if not isReserved then return {0, -1} end
            end
        end
        if complete then
            \(renewFirstLock)
            for place = 2, names do redis.call('PEXPIRE', KEYS[place], ARGV[3]) end
            if isReserved then redis.call('PEXPIRE', \(reservationKey("KEYS[1]")), ARGV[3]) end
            return 0
        end
        if floor > token then return {0, -1} end
        for place = 1, names do
            redis.call('SET', KEYS[place], ARGV[1], 'PX', ARGV[3])
            redis.call('SET', KEYS[names + place], ARGV[2])
            \(dropVersion(of: "KEYS[place]", for: "ARGV[1]"))
        end
        \(raiseHigh)
        return {2, 0}
        """)

    /// Renews a lease at a node that holds it. Unlike ``extend``, a node that has lost it does not get it back: that is
    /// safe only for a holder who remembers from round to round which nodes count.
    ///
    /// KEYS: L, C, node.
    /// ARGV: owner value, token, TTL in ms, run id.
    /// Returns: 0 renewed; {0, 0} the node no longer holds the lock for this owner, or has granted it to another one
    /// since; {-1, 0} this incarnation may not vote.
    /// Atomic: no lock can be granted between the check and the renewal.
    package static let keep = RedisScript(
        name: "keep",
        """
        \(checkVote)
        \(checkHolder)
        redis.call('PEXPIRE', KEYS[1], ARGV[3])
        return 0
        """)

    /// Deletes the locks that this owner still has, announces it, and wakes the first in line or hands the
    /// lock over to it.
    ///
    /// KEYS: L of each name.
    /// ARGV: owner value, channel of each name, for a slot the L of its semaphore's line.
    /// Returns: how many were freed.
    /// Atomic: a key cannot get another owner between the check and the deletion.
    package static let release = RedisScript(
        name: "release",
        """
        local freed = 0
        for place, key in ipairs(KEYS) do
            if redis.pcall('GET', key) == ARGV[1] then
                redis.call('DEL', key)
                local lock = ARGV[#KEYS + 2] or key
                \(announce(on: "ARGV[1 + place]"))
                freed = freed + 1
            end
        end
        return freed
        """)

    /// Lua: reads the record's `vote`, and ends the script unless the last argument is the run id in it.
    ///
    /// The vote is one text with fixed places, because every step of a lock reads it: the floor (places 1 to 16), the
    /// high-water mark (18 to 33) and the maximum TTL in ms (35 to 46) in decimal digits, and from place 48 on the run
    /// id of the incarnation that may vote, if there is one.
    static let checkVote = """
        local vote = redis.call('HGET', KEYS[#KEYS], 'vote')
        if not vote or string.sub(vote, 48) ~= ARGV[#ARGV] then return {-1, 0} end
        if \(isOfStore) and \(hasForgotten) then return {-1, 0} end
        local floor, high, maximum
        \(readVote)
        """

    /// Lua: ends the script unless the owner in ARGV[1] holds KEYS[1], and KEYS[2] is not above its token in ARGV[2].
    static let checkHolder: String = """
        if redis.pcall('GET', KEYS[1]) ~= ARGV[1] then return {0, 0} end
        if tonumber(redis.call('GET', KEYS[2]) or 0) > tonumber(ARGV[2]) then return {0, 0} end
        """

    /// Lua: renews KEYS[1] for ARGV[3] ms. It writes the owner again, because the disk may lack a hand-over. A node
    /// without memory allows the SET only after another write.
    static let renewFirstLock: String = """
        redis.call('PEXPIRE', KEYS[1], ARGV[3])
        redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[3])
        """

    /// Lua: reads the numbers in `vote`. Adding 0 converts a text to a number faster than tonumber.
    static let readVote = """
        floor, high = string.sub(vote, 1, 16) + 0, string.sub(vote, 18, 33) + 0
        maximum = string.sub(vote, 35, 46) + 0
        """

    /// Lua: ends the step if the TTL, an expression, exceeds the vote's maximum.
    static func checkTTL(_ ttl: String) -> String {
        "if \(ttl) + 0 > maximum then return {-2, maximum} end"
    }

    /// Lua: raises the node's high-water mark to `token` and above. `high` changes only after the write succeeded,
    /// because the next step in the same call relies on it.
    static let raiseHigh = """
        if token > high then
            local raised = math.min(token + 1024, 9007199254740990)
            redis.call('HSET', KEYS[#KEYS], 'vote',
                string.sub(vote, 1, 17) .. string.format('%016.0f', raised) .. string.sub(vote, 34))
            high = raised
        end
        """

    /// Lua: raises the node's floor to `raised` if it is lower, and the high-water mark with it.
    static let raiseFloor = """
        if raised > floor then
            redis.call('HSET', KEYS[#KEYS], 'vote',
                string.format('%016.0f %016.0f', raised, math.max(raised, high)) .. string.sub(vote, 34))
        end
        """
}
