import HoldfastRedis

/// The steps that take the sync out of a hand-over. A holder that got the lock by a hand-over reserves the next token
/// while it works. Its release then changes only the node's memory.
///
/// A node that restarts may forget such a hand-over. Its disk then has the raised counter, and the old holder's lease,
/// which ends after the new, provisional one. So it gives neither the token nor the lock to anybody else.
///
/// The reservation is a hash beside L with the `owner` value, the reserved `token`, and the `run` id of the incarnation
/// that stored it. It has the TTL of L.
extension LockScripts {
    static let nextToken: [RedisScript] = [reserve, releaseReserved]

    static let reserve: RedisScript = RedisScript(
        name: "reserve", names: names(with: Extend.self) + keysOfLock,
        contract: """
            Gives a provisional lease its whole TTL, and raises the counter to the next holder's token.

            KEYS: L, C, node.
            ARGV: owner value, token, TTL in ms, run id.
            Returns: as `keep`.
            Atomic: nobody else can have got the reserved token from this node.
            """,
        """
        \(checkVote)
        if redis.pcall('GET', $key.lock) ~= $arg.owner then return {$reply.refused, 0} end
        if tonumber(redis.call('GET', $key.counter) or 0) > tonumber($arg.token) then return {$reply.refused, 0} end
        \(renewFirstLock)
        local token = $arg.token + 2
        if token >= $tokenLimit then return 0 end
        local text, reservation = string.format('%.0f', token), $key.reservation($key.lock)
        redis.call('SET', $key.counter, text)
        \(raiseHigh)
        redis.call('HSET', reservation, $reservationField.owner, $arg.owner, $reservationField.token, text, $
          $reservationField.run, $runID)
        redis.call('PEXPIRE', reservation, $arg.ttl)
        return 0
        """)

    enum ReleaseReserved: String, ScriptParameter { case owner, channel, longest }

    static let releaseReserved: RedisScript = RedisScript(
        name: "release.reserved", names: names(with: ReleaseReserved.self) + keysOfLock,
        contract: """
            Like `release`, for one lock whose holder may have reserved the next token. A standing request gets that
            token. A node that has restarted since may have handed the lock over already, so it keeps the lock until
            every provisional lease has ended.

            KEYS: L, C, node.
            ARGV: owner value, channel, the longest provisional lease in ms that is granted without a sync, run id.
            Returns: how many locks the owner had.
            Atomic: the reserved token is handed out once.
            """,
        """
        local lock, longest = $key.lock, $arg.longest + 0
        if redis.pcall('GET', lock) ~= $arg.owner then return 0 end
        local reservation = redis.pcall('HMGET', $key.reservation(lock), $list(reservation: $reservationField.owner, $
          $reservationField.token, $reservationField.run))
        local function handOver()
            \(checkVoter)
            local ticket, token = redis.call('ZRANGE', $key.line(lock), '0', '0')[1], $reservation.token + 0
            if not ticket or token <= floor then return end
            \(readStandingRequest)
        if $request.isFresh and $withoutView($request.run) == $runID then
                \(checkView(of: "$request.run"))
                -- The disk must have this, because versions outlive a restart.
                $dropVersion(lock, $request.owner)
                if left <= longest and left <= redis.call('PTTL', lock) then redis.set_repl(redis.REPL_NONE) end
                -- A node without memory allows the SET only after another write.
                redis.call('DEL', $key.standing(ticket), $key.reservation(lock))
                redis.call('SET', lock, $request.owner, 'PX', string.format('%d', left))
                redis.pcall('PUBLISH', $turnChannel(ticket), $grantMessage)
                redis.pcall('PUBLISH', $arg.channel, 'line')
                return true
            end
        end
        if $reservation.owner == $arg.owner and $reservation.run then
            if $reservation.run ~= $runID then
                if redis.call('PTTL', lock) > longest then redis.call('PEXPIRE', lock, $arg.longest) end
                return 1
            end
            if select(2, pcall(handOver)) == true then return 1 end
            redis.set_repl(redis.REPL_ALL)
        end
        redis.call('DEL', lock, $key.reservation(lock))
        \(announce(on: "$arg.channel", in: names(with: ReleaseReserved.self)))
        return 1
        """)

    /// Lua: defines `hasReserved(lock, owner, counter)`, which tells whether this owner raised the counter itself.
    static let hasReserved: LuaFragment = LuaFragment(
        defines: "hasReserved", names: names,
        """
        local function hasReserved(lock, owner, counter)
            local reservation = redis.pcall('HMGET', $key.reservation(lock), $
              $list(reservation: $reservationField.owner, $reservationField.token))
            return $reservation.owner == owner and $reservation.token == counter
        end
        """)
}
