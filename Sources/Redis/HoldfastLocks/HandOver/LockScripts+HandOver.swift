import HoldfastRedis

/// The steps of a node for a ``StandingRequest``. The node keeps the request under the ticket's text without its first
/// letter, which begins with the cluster's prefix. Like the ticket, it is left out of the append-only file.
extension LockScripts {
    /// Takes a standing request back, and frees the lock if the node has granted the request.
    ///
    /// KEYS: L.
    /// ARGV: owner value, channel, ticket.
    /// Returns: how many locks were freed.
    /// Atomic: afterwards the node neither holds the lock for this owner nor grants it.
    static let withdraw: RedisScript = RedisScript(
        name: "withdraw",
        """
        local lock = KEYS[1]
        redis.set_repl(redis.REPL_NONE)
        if redis.call('LINDEX', \(standingKey("ARGV[3]")), 0) == ARGV[1] then
            redis.call('DEL', \(standingKey("ARGV[3]")))
        end
        redis.set_repl(redis.REPL_ALL)
        if redis.pcall('GET', lock) ~= ARGV[1] then return 0 end
        redis.call('DEL', lock)
        \(announce(on: "ARGV[2]"))
        return 1
        """)

    /// Lua: the key of the standing request of a ticket, an expression.
    static func standingKey(_ ticket: String) -> String { "string.sub(\(ticket), 2)" }

    /// Lua, a part of ``queue``: stores the standing request in ARGV[6] to ARGV[8], if there is one.
    static let storeStandingRequest: String = """
        if ARGV[9] then
            redis.call('DEL', \(standingKey("own")))
            redis.call('RPUSH', \(standingKey("own")), ARGV[6], ARGV[7], ARGV[8], KEYS[#KEYS], ARGV[9])
            redis.call('PEXPIRE', \(standingKey("own")), ARGV[8])
        end
        """

    /// Lua: reads the standing `request` of `ticket` and the ms `left` of it, and begins a condition. A request that
    /// has used up half of its time is left alone.
    static let ifStandingRequest: String = """
        local left = redis.call('PTTL', \(standingKey("ticket")))
        local request = left > 0 and redis.call('LRANGE', \(standingKey("ticket")), '0', '-1')
        if request and left * 2 > request[3] + 0
        """

    /// Lua: the ``NodeGrant`` of `token` for the standing `request` of `ticket`, an expression.
    static let grantMessage: String = "string.format('%s\\n%s\\n%d\\n%s', ticket, request[1], token, request[5])"

    /// Lua: grants `lock` to the standing request of `ticket`, and adds the ``NodeGrant`` to `message`.
    ///
    /// This is the step of ``grant`` with the request's keys and arguments. The lease ends when the request would have
    /// ended.
    static let handOver: String = """
        \(ifStandingRequest) then
            local isDone, token = pcall(function(KEYS, ARGV)
                \(checkVote)
                local key, argument, names, mayHaveLine, semaphore = 0, 0, 1, false, nil
                \(grantStep)
            end, {lock, request[2], request[4]}, {request[1], string.format('%d', left), request[5]})
            if isDone and type(token) == 'number' then
                redis.call('DEL', \(standingKey("ticket")))
                message = \(grantMessage)
            end
        end
        """
}
