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
/// The run id with which a request ends is followed by its ``VoterView``. Each step that needs a vote answers
/// {-8, place} if the node knows that the server in that place of the view is superseded, and {-1, 0} if the view is
/// one of another cluster.
///
/// The usual answer is a single integer, which stands for {1, integer}. Creating an array costs the node as much as a
/// small command.
package enum LockScripts {
    static let all =
        exclusive + shared + line + nextToken + repair + [vacant, keep, withdraw, bury] + admission + membership
        + versions
        + [admitStore, MarkLog.script]
    /// Every script of this module, for reviewers and for the linter.
    package static let catalogue: [RedisScript] =
        all + [
            forget, level, sift, permissions, trialWrite, census, inspect, inspectLines, chooseNodes, beginMove,
            finishMove, invite, retire, nameSuccessor, join, revoke,
        ]
    static let exclusive = [grant, confirm, extend, release, together]

    enum Grant: String, ScriptParameter { case owner, ttl, ticket }

    package static let grant = RedisScript(
        name: "grant", names: grantNames,
        contract: """
            Grants free locks to one owner, and raises their counters above the node's floor.

            KEYS: L of each name, C of each name, node.
            ARGV: owner value, TTL in ms, ticket (0 for none), for a slot the L of its semaphore's line, run id of the
            incarnation that the client is connected to.
            Returns: the token; {0, ms left or -1} one is held by another; {-3, ms left} one is held by readers; {-4, ms
            left} an earlier ticket is in the way; {-1, 0} this incarnation may not vote; {-2, maximum} the TTL exceeds
            the cluster's maximum.
            Atomic: no client sees a lock that is taken but has the old counter, or only some of the locks taken. The
            high-water mark is never below a grant.
            """,
        """
        \(checkVote)
        local key, argument, names = 0, 0, $nameCount
        local mayHaveLine, semaphore = true, $semaphore
        \(grantStep)
        """)

    /// The places of a grant's keys in KEYS. A slot has the key of its semaphore between the ticket and the run id.
    private static let grantNames: LuaNames =
        names(with: Grant.self)
        + .macros([
            "firstLock": "key + 1", "lastLock": "key + names",
            "firstCounter": "key + names + 1", "secondCounter": "key + names + 2", "lastCounter": "key + names * 2",
            "semaphore": "ARGV[$($#arg.rest + 1)] and ARGV[$#arg.rest]",
        ])

    /// Lua: a grant of `names` locks. Their keys follow KEYS[key], and the arguments follow ARGV[argument].
    /// `mayHaveLine` is false if there is no line and no tombstone, and `semaphore` is set for a slot.
    static let grantStep: LuaFragment = LuaFragment(
        needs: "argument floor high key maximum mayHaveLine names semaphore vote", defines: "next before token",
        names: grantNames,
        """
        if $arg.ttl(argument) + 0 > maximum then return {$reply.ttlTooLong, maximum} end
        for place = $firstLock, mayHaveLine and $lastLock or 0 do
            local lock = semaphore or KEYS[place]
            \(checkTurn(of: "$arg.ticket(argument)", owner: "$arg.owner(argument)", in: grantNames, isReader: false))
        end
        for place = $firstLock, $lastLock do
            if not redis.call('SET', KEYS[place], $arg.owner(argument), 'NX', 'PX', $arg.ttl(argument)) then
                local left = redis.call('PTTL', KEYS[place])
                local code = $reply.refused
                if redis.call('TYPE', KEYS[place]).ok == $readersType then
                    \(now)
                    \(dropReaders)
                    code = $reply.heldByReaders
                    if $hasNoReaders(KEYS[place]) then
                        redis.call('SET', KEYS[place], $arg.owner(argument), 'PX', $arg.ttl(argument))
                        code = $reply.done
                    end
                end
                if code ~= $reply.done then
                    for taken = $firstLock, place - 1 do redis.call('DEL', KEYS[taken]) end
                    return {code, left}
                end
            end
        end
        for place = $firstLock, $lastLock do $dropVersion(KEYS[place], $arg.owner(argument)) end
        local next = redis.call('INCRBY', KEYS[$firstCounter], '2')
        local before = next - 2
        if before < floor then before = floor end
        for place = $secondCounter, $lastCounter do
            before = math.max(before, tonumber(redis.call('GET', KEYS[place]) or 0))
        end
        local token = $writerTokenAbove(before)
        if token >= $tokenLimit then return redis.error_reply('EXHAUSTED the fencing counter has reached 2^53') end
        for place = $firstCounter, $lastCounter do
            if place > $firstCounter or token ~= next then
                redis.call('SET', KEYS[place], string.format('%.0f', token))
            end
        end
        \(raiseHigh)
        return token
        """)

    enum Confirm: String, ScriptParameter { case owner, token }

    static let confirm = RedisScript(
        name: "confirm", names: names(with: Confirm.self),
        contract: """
            Stores the token that the attempt chose, if the node still holds the locks for it. A holder that passes the
            lock on uses the next token itself, so this ends its reservation for a hand-over.

            KEYS: L of each name, C of each name, node.
            ARGV: owner value, token, run id.
            Returns: the token, which the node stores; {0, 0} it no longer holds the locks for this owner, or has
            counted further; {-1, 0} this incarnation may not vote.
            Atomic: the check of the holder and the write are one step. Without the check a slow attempt could store its
            token after the node granted the same number to another attempt.
            """,
        """
        \(checkVote)
        local names = $nameCount
        local token = tonumber($arg.token)
        for place = 1, names do
            if redis.pcall('GET', $lock(place)) ~= $arg.owner then return {$reply.refused, 0} end
            if tonumber(redis.call('GET', $counter(place)) or 0) > token then return {$reply.refused, 0} end
        end
        for place = 1, names do redis.call('SET', $counter(place), $arg.token) end
        redis.call('DEL', $key.reservation($lock(1)))
        \(raiseHigh)
        return token
        """)

    enum Extend: String, ScriptParameter { case owner, token, ttl }

    static let extend = RedisScript(
        name: "extend", names: names(with: Extend.self),
        contract: """
            Renews a lease at a node that holds it. Restores it at a node that lost it, if no other owner got the lock
            there.

            A node whose counter is above the token no longer counts, even if it holds the key. It may have granted the
            lock to another owner, lost that key, and restored the lock for this owner; and the other owner's token may
            have been issued since. The exception is a counter that the holder has raised itself; see `reserve` and
            `raise`.

            KEYS: L of each name, C of each name, node.
            ARGV: owner value, token, TTL in ms, run id.
            Returns: 0 renewed; {2, 0} a key was gone and is set again: it counts from the next round on only; {0, ms
            left or -1} another owner has a lock, or was granted it in between; {-7, 0} it was revoked; {-1, 0} this
            incarnation may not vote.
            Atomic: no lock can be granted between the check and the renewal.
            """,
        """
        \(checkVote)
        local names = $nameCount
        local token = tonumber($arg.token)
        local complete, isReserved = true, false
        \(hasReserved)
        for place = 1, names do
            local owner = redis.pcall('GET', $lock(place))
            if not owner then complete = false
            elseif owner == $revoked($arg.owner) then return {$reply.revoked, 0}
            elseif owner ~= $arg.owner then return {$reply.refused, redis.call('PTTL', $lock(place))} end
            local counter = redis.call('GET', $counter(place))
            if tonumber(counter or 0) > token then
                isReserved = owner and hasReserved($lock(place), owner, counter)
                if not isReserved then return {$reply.refused, $unknownTime} end
            end
        end
        if complete then
            \(renewFirstLock)
            for place = 2, names do redis.call('PEXPIRE', $lock(place), $arg.ttl) end
            for place = 1, isReserved and names or 0 do
                redis.call('PEXPIRE', $key.reservation($lock(place)), $arg.ttl)
            end
            return $renewed
        end
        if floor > token then return {$reply.refused, $unknownTime} end
        \(checkTombstone(of: "$arg.owner", in: names(with: Extend.self)))
        for place = 1, names do
            redis.call('SET', $lock(place), $arg.owner, 'PX', $arg.ttl)
            redis.call('SET', $counter(place), $arg.token)
            $dropVersion($lock(place), $arg.owner)
        end
        \(raiseHigh)
        return {$reply.restored, 0}
        """)

    package static let keep = RedisScript(
        name: "keep", names: names(with: Extend.self) + keysOfLock,
        contract: """
            Renews a lease at a node that holds it. Unlike `extend`, a node that has lost it does not get it back: that
            is safe only for a holder who remembers from round to round which nodes count.

            KEYS: L, C, node.
            ARGV: owner value, token, TTL in ms, run id.
            Returns: 0 renewed; {0, 0} the node no longer holds the lock for this owner, or has granted it to another
            one since; {-7, 0} it was revoked; {-1, 0} this incarnation may not vote.
            Atomic: no lock can be granted between the check and the renewal.
            """,
        """
        \(checkVote)
        \(hasReserved)
        \(isRenewable)
        if not isRenewable($key.lock, $key.counter) then
            return {redis.pcall('GET', $key.lock) == $revoked($arg.owner) and $reply.revoked or $reply.refused, 0}
        end
        redis.call('PEXPIRE', $key.lock, $arg.ttl)
        redis.call('PEXPIRE', $key.reservation($key.lock), $arg.ttl)
        return $renewed
        """)

    enum Release: String, ScriptParameter { case owner }

    /// The owner is followed by the channel of each lock, and for a slot by the key of its semaphore.
    private static let releaseNames: LuaNames =
        names(with: Release.self)
        + .macros(["channel": "ARGV[$#arg + @1]", "semaphore": "ARGV[#KEYS + $#arg.rest]"])

    package static let release = RedisScript(
        name: "release", names: releaseNames,
        contract: """
            Deletes the locks that this owner still has, announces it, and wakes the first in line or hands the lock
            over to it.

            KEYS: L of each name.
            ARGV: owner value, channel of each name, for a slot the L of its semaphore's line.
            Returns: how many were freed.
            Atomic: a key cannot get another owner between the check and the deletion.
            """,
        """
        local freed = 0
        for place, key in ipairs(KEYS) do
            if redis.pcall('GET', key) == $arg.owner then
                redis.call('DEL', key)
                local lock = $semaphore or key
                \(announce(on: "$channel(place)", in: releaseNames))
                freed = freed + 1
            end
        end
        return freed
        """)

    /// Lua: ends the script unless the node may vote, and its vote may count in the request's view.
    static let checkVote: LuaFragment = LuaFragment(
        """
        \(checkVoter)
        \(checkView(of: "$runAndView"))
        """)

    /// Lua: reads the node's ``Vote``, and ends the script unless the last argument has the run id in it.
    static let checkVoter: LuaFragment = .init(
        defines: "vote ownCluster floor high maximum", names: names,
        """
        local vote, ownCluster = unpack(redis.call('HMGET', $nodeKey, $nodeField.vote, $nodeField.cluster))
        if not vote or $vote.voter ~= $runID then return {$reply.mayNotVote, 0} end
        if $vote.isOfStore and $hasForgotten then return {$reply.mayNotVote, 0} end
        local floor, high, maximum
        \(readVote)
        """)

    /// Lua: renews the first lock. It writes the owner again, because the disk may lack a hand-over. A node without
    /// memory allows the SET only after another write.
    static let renewFirstLock: LuaFragment = LuaFragment(
        names: names(with: Extend.self) + keysOfLock,
        """
        redis.call('PEXPIRE', $key.lock, $arg.ttl)
        redis.call('SET', $key.lock, $arg.owner, 'PX', $arg.ttl)
        """)

    /// Lua: reads the numbers in `vote`. Adding 0 converts a text to a number faster than tonumber.
    static let readVote: LuaFragment = LuaFragment(
        needs: "floor high maximum vote", names: names,
        """
        floor, high = $vote.floor + 0, $vote.high + 0
        maximum = $vote.maximumTTL + 0
        """)

    /// Lua: raises the node's high-water mark to `token` and above. `high` changes only after the write succeeded,
    /// because the next step in the same call relies on it.
    static let raiseHigh: LuaFragment = LuaFragment(
        needs: "high token vote", names: names,
        """
        if token > high then
            local raised = math.min(token + $highStep, $($tokenLimit - 1))
            redis.call('HSET', $nodeKey, $nodeField.vote,
                $vote.beforeHigh .. $vote.formatHigh(raised) .. $vote.behindHigh)
            high = raised
        end
        """)

    /// Lua: raises the node's floor to `raised` if it is lower, and the high-water mark with it.
    static let raiseFloor: LuaFragment = LuaFragment(
        needs: "floor high raised vote", names: names,
        """
        if raised > floor then
            redis.call('HSET', $nodeKey, $nodeField.vote,
                $vote.formatFloorAndHigh(raised, math.max(raised, high)) .. $vote.behindHigh)
        end
        """)
}
