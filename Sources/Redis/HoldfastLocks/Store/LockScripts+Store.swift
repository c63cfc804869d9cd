import HoldfastRedis

/// The steps of a store that is its own lock node, and of the record of which lock nodes a store works with.
/// `docs/model/store.pml` checks the protocol.
///
/// `choice` is that record; see ``LockKeys/choice``.
extension LockScripts {
    /// Lets the store vote, if it may. A server that may have lost data first waits for the longest lease that can be
    /// out, counted from when a client first saw it. Its uptime would not do, because a replica was up long before its
    /// promotion. Every admission puts the floor above the server's clock, since no other node knows the tokens.
    ///
    /// KEYS: choice, node.
    /// ARGV: run id; `watch` to begin the wait only, `want` if the client needs locks, `claim` if it also knows of no
    /// earlier release, `new` if it has just created the server; the client's longest TTL in ms; a new cluster id; a
    /// maximum TTL in ms; 1 if the server syncs every write and never evicts; its own name or ''; 1 if it never fails
    /// over; 1 if evictions are accepted.
    /// Returns: {'voting', cluster id, maximum TTL}; {'waiting', ms left}; {'unclaimed'} nobody has chosen the store's
    /// lock nodes; {'other', their addresses}; {'moving'}; {'member'} it is one of several lock nodes; {'clock'} its
    /// clock gives no floor; {'restarted'} it is another incarnation.
    /// Atomic: the choice, the floor and the vote appear together, and only on the server whose wait was measured.
    static let admitStore: RedisScript = RedisScript(
        name: "store.admit", needsRunID: true,
        """
        local run, need, guardsEviction = ARGV[1], ARGV[2], ARGV[9] ~= '1'
        if string.match(redis.call('INFO', 'server'), 'run_id:(%x+)') ~= run then return {'restarted'} end
        local choice = redis.call('HMGET', KEYS[1], 'nodes', 'servers', 'longest', 'term', 'evicted', 'since')
        local node = redis.call('HMGET', KEYS[2], 'cluster', 'nodes', 'maximum_ttl', 'vote', 'durable', 'server')
        if choice[1] == 'moving' then return {'moving'} end
        local isChosen = choice[1] == 'store' or node[2] == '1' and (not choice[1] or choice[1] == node[1])
        if choice[1] and not isChosen then return {'other', choice[2] or ''} end
        if node[1] and node[2] ~= '1' then return {'member'} end
        local id, limit = node[1] or ARGV[4], tonumber(node[3] or ARGV[5])
        local vote = node[4] or string.format('%016.0f %016.0f %012.0f ', 0, 0, 0)
        local isOfStore = \(isOfStore)
        local longest = math.max(tonumber(choice[3] or 0), math.min(tonumber(ARGV[3]), limit))
        -- The clients of a plain lock node do not note their TTLs.
        if node[1] and not isOfStore then longest = math.max(longest, limit) end
        if longest ~= tonumber(choice[3]) then redis.call('HSET', KEYS[1], 'longest', longest) end
        local voter = string.sub(vote, 48)
        if not guardsEviction and redis.call('HEXISTS', KEYS[2], 'evicted') == 1 then
            redis.call('HDEL', KEYS[2], 'evicted')
        end
        local isCurrent = voter == run and not \(hasForgotten)
        if isCurrent and isOfStore and choice[1] == 'store' then return {'voting', id, limit} end
        local isWhole = voter ~= '' and voter ~= run and node[5] == '1' and ARGV[6] == '1'
            and (ARGV[8] == '1' or ARGV[7] ~= '' and ARGV[7] == node[6])
        local time, promoted, evicted = redis.call('TIME'), \(formerPrimary), \(evictedKeys)
        local now = time[1] * 1000 + math.floor(time[2] / 1000)
        if not isCurrent and not isWhole and need ~= 'new' then
            local term, since = run .. promoted, tonumber(choice[6] or 0)
            if choice[4] ~= term or guardsEviction and choice[5] ~= evicted or now < since then
                since = now
                redis.call('HSET', KEYS[1], 'term', term, 'evicted', evicted, 'since', string.format('%.0f', now))
                if voter ~= '' then redis.call('HSET', KEYS[2], 'vote', string.sub(vote, 1, 47)) end
            end
            if not isChosen and need ~= 'claim' then return {'unclaimed'} end
            local left = since + longest + math.ceil(longest / 100) + 1000 - now
            if left > 0 then return {'waiting', left} end
        end
        local clock = (time[1] - 1577836800) * 1000000 + time[2]
        if clock < 0 or clock > \(AdmissionFloor.maximum) then return {'clock'} end
        local floor, high, maximum
        \(readVote)
        floor = math.max(clock, high)
        redis.call('HSET', KEYS[1], 'nodes', 'store')
        redis.call('HDEL', KEYS[1], 'servers', 'term', 'evicted', 'since')
        redis.call('DEL', KEYS[2])
        redis.call('HSET', KEYS[2], 'vote', string.format('%016.0f %016.0f +%011.0f ', floor, floor, limit) .. run,
            'cluster', id, 'nodes', 1, 'index', 0, 'maximum_ttl', limit, 'durable', ARGV[6], 'server', ARGV[7],
            'promoted', promoted)
        if guardsEviction then redis.call('HSET', KEYS[2], 'evicted', evicted) end
        if isWhole then \(keepEpoch(of: "voter", for: "run")) end
        return {'voting', id, limit}
        """)

    /// Records a cluster as the store's lock nodes, unless the store has others.
    ///
    /// KEYS: choice, node.
    /// ARGV: cluster id; the nodes' addresses; how long in ms their leases can last after another choice.
    /// Returns: {'recorded'}; else {the store's choice, its addresses or ''}.
    /// Atomic: of two first choices only one is recorded.
    static let chooseNodes: RedisScript = RedisScript(
        name: "store.choose",
        """
        local choice = redis.call('HMGET', KEYS[1], 'nodes', 'servers')
        if not choice[1] then
            redis.call('DEL', KEYS[1])
            redis.call('HSET', KEYS[1], 'nodes', ARGV[1], 'servers', ARGV[2], 'longest', ARGV[3])
        elseif choice[1] ~= ARGV[1] and (choice[1] ~= 'store' or redis.call('HGET', KEYS[2], 'cluster') ~= ARGV[1]) then
            return {choice[1], choice[2] or ''}
        end
        return {'recorded'}
        """)

    /// Ends the grants and renewals of the store's present lock nodes.
    ///
    /// KEYS: choice, node.
    /// ARGV: the next choice; a random name for this move; the shortest wait in ms.
    /// Returns: {the longest lease that can be out in ms, the store's high-water mark}; {} it has that choice already.
    /// Atomic: the store grants nothing above the mark that it returns.
    static let beginMove: RedisScript = RedisScript(
        name: "store.move.begin",
        """
        local choice = redis.call('HMGET', KEYS[1], 'nodes', 'longest')
        if choice[1] == ARGV[1] then return {} end
        local node = redis.call('HMGET', KEYS[2], 'cluster', 'nodes', 'maximum_ttl', 'vote')
        local longest, vote = math.max(tonumber(choice[2] or 0), tonumber(ARGV[3])), node[4]
        local floor, high, maximum = 0, 0, 0
        if vote and node[2] == '1' and node[1] ~= ARGV[1] then
            \(readVote)
            if not (\(isOfStore)) then longest = math.max(longest, maximum) end
            redis.call('HSET', KEYS[2], 'vote', string.sub(vote, 1, 47))
        end
        redis.call('HSET', KEYS[1], 'nodes', 'moving', 'move', ARGV[2], 'longest', longest)
        return {longest, high}
        """)

    /// Records the next choice.
    ///
    /// KEYS: choice, node.
    /// ARGV: the next choice; the move's name; the nodes' addresses; the longest lease in ms, as for ``chooseNodes``.
    /// Returns: 1; 0 the store has forgotten this move, or another one has begun.
    /// Atomic: a store that went back to an earlier state may have granted locks again, and the move does not end then.
    static let finishMove: RedisScript = RedisScript(
        name: "store.move.finish",
        """
        if redis.call('HGET', KEYS[1], 'move') ~= ARGV[2] then return 0 end
        local node = redis.call('HMGET', KEYS[2], 'cluster', 'nodes')
        if ARGV[1] ~= 'store' and node[2] == '1' and node[1] ~= ARGV[1] then redis.call('DEL', KEYS[2]) end
        redis.call('DEL', KEYS[1])
        redis.call('HSET', KEYS[1], 'nodes', ARGV[1], 'servers', ARGV[3], 'longest', ARGV[4])
        return 1
        """)

    /// Lua: whether `vote` is that of a store. Its maximum TTL then has a plus sign, which older clients can read too.
    static let isOfStore: String = "string.byte(vote, 35) == 43"

    /// Lua: whether the server has evicted keys or was promoted since its admission. Neither changes its run id.
    /// KEYS ends with the node.
    static let hasForgotten: String = """
        (function()
            local known, promoted = redis.call('HMGET', KEYS[#KEYS], 'promoted', 'evicted'), \(formerPrimary)
            return promoted ~= '' and promoted ~= known[1] or known[2] and \(evictedKeys) ~= known[2]
        end)()
        """

    /// Lua: the replication id of the primary that this server has replaced, or ''. A server forgets it after a while.
    private static let formerPrimary: String =
        "(string.match(redis.call('INFO', 'replication'), 'master_replid2:0*(%x*)') or '')"

    private static let evictedKeys: String = "(string.match(redis.call('INFO', 'stats'), 'evicted_keys:(%d+)') or '0')"
}
