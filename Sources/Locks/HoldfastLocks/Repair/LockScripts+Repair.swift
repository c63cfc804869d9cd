import HoldfastRedis

/// The steps that bring a lease back to a node whose counter or floor is above its token, as after a restart or a
/// standby's failed attempt. `docs/model/repair.pml` checks them.
///
/// Such a node may store the token of a later holder. So the holder first *raises* the counter to a level on a
/// majority that has held its lease all along. No token up to that level has been issued since its own, and none can
/// be any more. It may then *restore* the lease at each node that has not counted beyond the level.
///
/// The holder's token does not change. A node notes it in the lock's reservation, with the raised counter, so that it
/// goes on renewing the lease, also if the raise fails elsewhere.
extension LockScripts {
    static let repair: [RedisScript] = [raise, restore, repairShared]

    private static let repairNames: LuaNames = names(with: Extend.self) + .macros(["arg.level": "ARGV[$#arg.rest]"])

    static let raise: RedisScript = RedisScript(
        name: "raise", names: repairNames,
        contract: """
            Raises the counters to a level, if the node would renew the lease. This ends a reservation for a hand-over.

            KEYS: L of each name, C of each name, node.
            ARGV: owner value, token, TTL in ms, level, run id.
            Returns: 0 raised; {0, 0} the node would not renew the lease; {-1, 0} this incarnation may not vote.
            Atomic: no lock can be granted between the check and the raise.
            """,
        """
        \(checkVote)
        local names, token = $nameCount, tonumber($arg.level)
        \(hasReserved)
        \(isRenewable)
        \(noteRaise)
        if token >= $tokenLimit then return {$reply.refused, 0} end
        for place = 1, names do
            if not isRenewable($lock(place), $counter(place)) then return {$reply.refused, 0} end
        end
        \(raiseHigh)
        for place = 1, names do noteRaise($lock(place), $counter(place), token, $arg.owner, $arg.token, $arg.ttl) end
        return $renewed
        """)

    static let restore: RedisScript = RedisScript(
        name: "restore", names: repairNames,
        contract: """
            Sets a lease again at a node that has lost it. The level is the holder's token, or one that a majority has
            stored with `raise`.

            KEYS: L of each name, C of each name, node.
            ARGV: owner value, token, TTL in ms, level, run id.
            Returns: 0 the node has the lease; {2, 0} it is set again; {-6, number} a counter or the floor is that
            number, above the level; {0, 0} another owner has a lock; {-1, 0} this incarnation may not vote.
            Atomic: no lock can be granted between the check and the entry.
            """,
        """
        \(checkVote)
        local names, token = $nameCount, tonumber($arg.level)
        \(hasReserved)
        \(isRenewable)
        \(noteRaise)
        local isComplete, isTaken, largest = true, false, floor
        for place = 1, names do
            local owner = redis.pcall('GET', $lock(place))
            isComplete = isComplete and isRenewable($lock(place), $counter(place))
            isTaken = isTaken or owner and owner ~= $arg.owner
            largest = math.max(largest, tonumber(redis.call('GET', $counter(place)) or 0))
        end
        if isComplete then return $renewed end
        if largest > token then return {$reply.ahead, largest} end
        if isTaken then return {$reply.refused, 0} end
        \(checkTombstone(of: "$arg.owner", in: names(with: Extend.self)))
        \(raiseHigh)
        for place = 1, names do
            redis.call('SET', $lock(place), $arg.owner, 'PX', $arg.ttl)
            noteRaise($lock(place), $counter(place), token, $arg.owner, $arg.token, $arg.ttl)
            $dropVersion($lock(place), $arg.owner)
        end
        return {$reply.restored, 0}
        """)

    static let repairShared: RedisScript = RedisScript(
        name: "repair.shared", names: extendSharedNames + .macros(["arg.level": "ARGV[$($#arg.rest + 1)]"]),
        contract: """
            Both steps for a reader: renews or restores its hold as `extendShared` does, and raises the counter where
            the hold was kept. Readers share the counter, so none can leave a note; each renews with its last level
            instead.

            KEYS: L, C, node.
            ARGV: those of `extendShared`, with the level before the run id.
            Returns: as `restore`.
            Atomic: no writer can be granted the lock between the check and the raise.
            """,
        """
        \(checkVote)
        local function extend()
            \(extendSharedStep)
        end
        local answer = extend()
        local counter, token = tonumber(redis.call('GET', $key.counter) or 0), tonumber($arg.level)
        if answer == $renewed then
            if token >= $tokenLimit then return {$reply.refused, 0} end
            \(raiseHigh)
            if token > counter then redis.call('SET', $key.counter, $arg.level) end
        elseif answer[1] == $reply.refused and math.max(counter, floor) > token then
            return {$reply.ahead, math.max(counter, floor)}
        end
        return answer
        """)

    /// Lua: defines `isRenewable(lock, counterKey)`, which tells whether the owner holds the lock, and the counter is
    /// above its token only by its own doing.
    static let isRenewable: LuaFragment = LuaFragment(
        needs: "hasReserved", defines: "isRenewable", names: names(with: Extend.self),
        """
        local function isRenewable(lock, counterKey)
            if redis.pcall('GET', lock) ~= $arg.owner then return false end
            local counter = redis.call('GET', counterKey)
            return tonumber(counter or 0) <= tonumber($arg.token) or hasReserved(lock, $arg.owner, counter)
        end
        """)

    /// Lua: defines `noteRaise(lock, counterKey, level, owner, held, ttl)`, which raises the counter to the level, and
    /// notes for whom, with the token `held` of that owner.
    static let noteRaise: LuaFragment = LuaFragment(
        defines: "noteRaise", names: names,
        """
        local function noteRaise(lock, counterKey, level, owner, held, ttl)
            local counter = string.format('%.0f', math.max(level, tonumber(redis.call('GET', counterKey) or 0)))
            redis.call('SET', counterKey, counter)
            redis.call('DEL', $key.reservation(lock))
            redis.call('HSET', $key.reservation(lock), $reservationField.owner, owner,
                $reservationField.token, counter, $reservationField.held, held)
            redis.call('PEXPIRE', $key.reservation(lock), ttl)
        end
        """)
}
