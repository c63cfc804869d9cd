import HoldfastRedis

/// Clients that wait for a lock stand in a line at every node; see ``LockTicket``. A line is two sorted sets of tickets
/// whose keys begin with L: one by rank, the other by the time in ms, on the node's clock, at which each ticket ends.
///
/// A line is advice: it only makes a node refuse a grant, which a node may do at any time. So its changes are left out
/// of the append-only file, and cost no sync. Scripts that grant or free locks only read lines.
extension LockScripts {
    static let line = [draw, queue, leave]

    enum Draw: String, ScriptParameter { case rankKey }

    static let draw = RedisScript(
        name: "draw", names: names(with: Draw.self),
        contract: """
            Proposes a rank for a new ticket: the node's time in µs, and above every ticket in these lines.

            KEYS: L of each line, node.
            ARGV: the key under which the waiter's rank is kept or '', run id.
            Returns: the rank; {2, rank} the waiter has a rank from an earlier wait; {-1, 0} this incarnation may not
            vote.
            Atomic: it changes nothing.
            """,
        """
        \(checkVote)
        local kept = $arg.rankKey ~= '' and redis.call('GET', $arg.rankKey)
        if kept then return {$reply.restored, tonumber(kept)} end
        local time = redis.call('TIME')
        local rank = time[1] * 1000000 + time[2]
        for place = 1, #KEYS - 1 do
            local last = redis.call('ZRANGE', $key.line($lock(place)), -1, -1, 'WITHSCORES')
            if last[2] then rank = math.max(rank, last[2] + 1) end
        end
        return rank
        """)

    enum Queue: String, ScriptParameter { case ticket, rank, lifetime, rankKey, rankLifetime }

    static let queue = RedisScript(
        name: "queue", names: names(with: Queue.self),
        contract: """
            Stores or renews a ticket, drops tickets that have ended, and tells whether the node would grant the locks.

            KEYS: L of each line, node.
            ARGV: ticket, rank, the ticket's lifetime in ms, the key under which to keep the rank or '', for how many
            ms; for a `StandingRequest` its owner value, C and TTL in ms; run id.
            Returns: 0 it would; {0, ms left or -1} a writer holds a lock; {-3, ms left} readers do; {-4, ms left} an
            earlier ticket is in the way; {-5, ms left or -1} one of these, and the ticket keeps others from another of
            its names that is free; {-1, 0} this incarnation may not vote.
            Atomic: a release after the answer finds the ticket, and wakes its client.
            """,
        """
        \(checkVote)
        \(now)
        local own, isReader = $arg.ticket, $isReadersTicket($arg.ticket)
        redis.set_repl(redis.REPL_NONE)
        redis.call('SET', $key.anyLine, '', 'PX', $arg.lifetime)
        if $arg.rankKey ~= '' then redis.call('SET', $arg.rankKey, $arg.rank, 'PX', $arg.rankLifetime) end
        for place = 1, #KEYS - 1 do
            local line, ends = $key.line($lock(place)), $key.ends($lock(place))
            for _, ticket in ipairs(redis.call('ZRANGEBYSCORE', ends, '-inf', now)) do
                redis.call('ZREM', line, ticket)
                redis.call('ZREM', ends, ticket)
            end
            redis.call('ZADD', line, $arg.rank, own)
            redis.call('ZADD', ends, now + $arg.lifetime, own)
            redis.call('PEXPIRE', line, $arg.lifetime)
            redis.call('PEXPIRE', ends, $arg.lifetime)
        end
        \(storeStandingRequest)
        redis.set_repl(redis.REPL_ALL)
        local refusal, isInTheWay
        for place = 1, #KEYS - 1 do
            local lock = $lock(place)
            \(findEarlier)
            local kind, obstacle = redis.call('TYPE', lock).ok, earlier and {$reply.notItsTurn, earlier}
            if kind == $readersType then
                if not isReader and #redis.call('ZRANGEBYSCORE', lock, now + 1, '+inf', 'LIMIT', 0, 1) > 0 then $
                  obstacle = {$reply.heldByReaders, redis.call('PTTL', lock)} end
            elseif kind ~= 'none' then
                obstacle = {$reply.refused, redis.call('PTTL', lock)}
            end
            refusal = refusal or obstacle
            isInTheWay = isInTheWay or not obstacle and redis.call('ZCARD', $key.line(lock)) > 1
        end
        if refusal and isInTheWay then return {$reply.blocksOthers, refusal[2]} end
        return refusal or 0
        """)

    enum Leave: String, ScriptParameter { case ticket, wakesNext }

    static let leave = RedisScript(
        name: "leave", names: names(with: Leave.self),
        contract: """
            Takes a ticket out of its lines, with its standing request.

            KEYS: L of each line.
            ARGV: ticket, 1 to wake the clients whose turn comes by this, else 0.
            Returns: 0.
            Atomic: the clients that are woken no longer find the ticket.
            """,
        """
        redis.set_repl(redis.REPL_NONE)
        redis.call('DEL', $key.standing($arg.ticket))
        local wasFirst = {}
        for place, lock in ipairs(KEYS) do
            local own, isReader = $arg.ticket, true
            \(now)
            \(findEarlier)
            wasFirst[place] = redis.call('ZREM', $key.line(lock), own) == 1 and not earlier
            redis.call('ZREM', $key.ends(lock), own)
        end
        redis.set_repl(redis.REPL_ALL)
        for place, lock in ipairs(KEYS) do
            if $arg.wakesNext == '1' and wasFirst[place] and redis.call('TYPE', lock).ok ~= 'string' then
                \(wakeFirst(handsOver: false))
            end
        end
        return 0
        """)
    /// What the text of a ``LockTicket`` says.
    static let ticketNames: LuaNames = .macros([
        "isReadersTicket": "string.sub(@1, 1, 1) == 'r'",
        // The channel on which the ticket's client is woken.
        "turnChannel": "string.match(@1, '^.([^\\t]*)')",
        // The NodeGrant of `token` for the standing `request` of `ticket`.
        "grantMessage":
            "string.format('%s\\n%s\\n%d\\n%s', ticket, $request.owner, token, $withoutView($request.run))",
        // A standing `request` that has used up half of its time is left alone.
        "request.isFresh": "request and left * 2 > $request.ttl + 0",
    ])

    /// Lua: `earlier`, the ms left of the first ticket in the line of `lock` that must be served before the ticket
    /// `own`; nil if there is none. A ticket that is not in the line comes last.
    private static let findEarlier: LuaFragment = LuaFragment(
        needs: "isReader lock now own", defines: "earlier", names: names,
        """
        local earlier
        for at = 0, math.huge do
            local ticket = redis.call('ZRANGE', $key.line(lock), at, at)[1]
            if not ticket or ticket == own then break end
            local left = (redis.call('ZSCORE', $key.ends(lock), ticket) or 0) - now
            if left > 0 and not (isReader and $isReadersTicket(ticket)) then
                earlier = left
                break
            end
        end
        """)

    /// Lua: refuses a grant of KEYS[place] unless it is the turn of the ticket, an expression, in the line of `lock`.
    /// The same command looks for the tombstone of the owner, another expression.
    static func checkTurn(of ticket: String, owner: String, in names: LuaNames, isReader: Bool) -> LuaFragment {
        LuaFragment(
            needs: "lock place", names: names,
            """
            if redis.call('EXISTS', $key.line(lock), $key.tombstone(\(owner))) > 0 then
                \(checkTombstone(of: owner, in: names))
                local own, isReader = \(ticket), \(String(isReader))
                \(now)
                \(findEarlier)
                if earlier then
                    local kind = redis.call('TYPE', $lock(place)).ok
                    if kind == 'none' or kind == $readersType and isReader then return {$reply.notItsTurn, earlier} end
                    return {kind == $readersType and $reply.heldByReaders or $reply.refused, redis.call('PTTL', $
                      $lock(place))}
                end
            end
            """)
    }

    /// Lua: wakes the first client in the line of `lock`, or all readers before the first writer.
    /// - Parameter handsOver: Whether a writer with a standing request gets the lock. Only a node that has just freed
    ///   the lock does that. Other nodes would count ahead of the holder, and could then no longer store its lease.
    private static func wakeFirst(handsOver: Bool) -> LuaFragment {
        let step: LuaText = handsOver ? "if not hasWoken then \(handOver) end" : ""
        return LuaFragment(
            needs: "lock", defines: "hasWoken", names: names,
            """
            local hasWoken = false
            for at = 0, math.huge do
                local place = string.format('%d', at)
                local ticket = redis.call('ZRANGE', $key.line(lock), place, place)[1]
                if not ticket then break end
                local message = ticket
                \(step)
                -- A standing request ends no later than its ticket.
                local isLive = message ~= ticket
                if not isLive then
                    \(now)
                    isLive = (redis.call('ZSCORE', $key.ends(lock), ticket) or 0) - now > 0
                end
                if isLive then
                    local isReader = $isReadersTicket(ticket)
                    if isReader or not hasWoken then
                        redis.pcall('PUBLISH', $turnChannel(ticket), message)
                    end
                    if not isReader then break end
                    hasWoken = true
                end
            end
            """)
    }

    /// Lua: announces the release of `lock` on a channel, an expression, and wakes the first in its line. The message
    /// is empty if there is no line. A fault of the line does not fail the release.
    /// - Parameter mayHaveLine: An expression that is false if there is certainly no line.
    static func announce(on channel: String, in names: LuaNames, mayHaveLine: String = "true") -> LuaFragment {
        LuaFragment(
            needs: "lock", defines: "message", names: names,
            """
            local message = ''
            if \(mayHaveLine) and redis.pcall('EXISTS', $key.line(lock)) == 1 then
                message = pcall(function()
                    \(wakeFirst(handsOver: true))
                end) and 'line' or ''
            end
            redis.pcall('PUBLISH', \(channel), message)
            """)
    }
}
