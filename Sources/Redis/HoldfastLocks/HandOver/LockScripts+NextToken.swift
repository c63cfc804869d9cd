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

    /// Gives a provisional lease its whole TTL, and raises the counter to the next holder's token.
    ///
    /// KEYS: L, C, node.
    /// ARGV: owner value, token, TTL in ms, run id.
    /// Returns: as ``keep``.
    /// Atomic: nobody else can have got the reserved token from this node.
    static let reserve: RedisScript = RedisScript(
        name: "reserve",
        """
        \(checkVote)
        \(checkHolder)
        \(renewFirstLock)
        local token = ARGV[2] + 2
        if token >= 9007199254740991 then return 0 end
        local text, reservation = string.format('%.0f', token), \(reservationKey("KEYS[1]"))
        redis.call('SET', KEYS[2], text)
        \(raiseHigh)
        redis.call('HSET', reservation, 'owner', ARGV[1], 'token', text, 'run', ARGV[#ARGV])
        redis.call('PEXPIRE', reservation, ARGV[3])
        return 0
        """)

    /// Like ``release``, for one lock whose holder may have reserved the next token. A standing request gets that
    /// token. A node that has restarted since may have handed the lock over already, so it keeps the lock until every
    /// provisional lease has ended.
    ///
    /// KEYS: L, C, node.
    /// ARGV: owner value, channel, the longest provisional lease in ms that is granted without a sync, run id.
    /// Returns: how many locks the owner had.
    /// Atomic: the reserved token is handed out once.
    static let releaseReserved: RedisScript = RedisScript(
        name: "release.reserved",
        """
        local lock, longest = KEYS[1], ARGV[3] + 0
        if redis.pcall('GET', lock) ~= ARGV[1] then return 0 end
        local reservation = redis.pcall('HMGET', \(reservationKey("lock")), 'owner', 'token', 'run')
        local function handOver()
            \(checkVote)
            local ticket, token = redis.call('ZRANGE', lock .. \(lineSuffix), '0', '0')[1], reservation[2] + 0
            if not ticket or token <= floor then return end
            \(ifStandingRequest) and request[5] == ARGV[#ARGV] then
                -- The disk must have this, because versions outlive a restart.
                \(dropVersion(of: "lock", for: "request[1]"))
                if left <= longest and left <= redis.call('PTTL', lock) then redis.set_repl(redis.REPL_NONE) end
                -- A node without memory allows the SET only after another write.
                redis.call('DEL', \(standingKey("ticket")), \(reservationKey("lock")))
                redis.call('SET', lock, request[1], 'PX', string.format('%d', left))
                redis.pcall('PUBLISH', \(turnChannel), \(grantMessage))
                redis.pcall('PUBLISH', ARGV[2], 'line')
                return true
            end
        end
        if reservation[1] == ARGV[1] then
            if reservation[3] ~= ARGV[#ARGV] then
                if redis.call('PTTL', lock) > longest then redis.call('PEXPIRE', lock, ARGV[3]) end
                return 1
            end
            if select(2, pcall(handOver)) == true then return 1 end
            redis.set_repl(redis.REPL_ALL)
        end
        redis.call('DEL', lock, \(reservationKey("lock")))
        \(announce(on: "ARGV[2]"))
        return 1
        """)

    /// Lua: the key of the reservation of a lock's key, an expression.
    static func reservationKey(_ lock: String) -> String { "\(lock) .. \(literal(LockKeys.reservationSuffix))" }

    /// Lua: defines `hasReserved(lock, owner, counter)`, which tells whether this owner raised the counter to reserve
    /// the next token.
    static let hasReserved: String = """
        local function hasReserved(lock, owner, counter)
            local reservation = redis.pcall('HMGET', \(reservationKey("lock")), 'owner', 'token')
            return reservation[1] == owner and reservation[2] == counter
        end
        """
}
