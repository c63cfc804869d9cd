import HoldfastRedis

extension LockScripts {
    enum Level: String, ScriptParameter { case level }

    static let forget = RedisScript(
        name: "forget", names: names(with: Level.self) + keysOfLock,
        contract: """
            Deletes the counter of a lock that is free, and keeps its number as the node's floor.

            KEYS: L, C, node.
            ARGV: a level below which the floor may not stay (0 for none), run id.
            Returns: {1, floor} forgotten; {0, 0} the lock is held; {-1, 0} this incarnation may not vote.
            Atomic: the floor is raised and the counter is deleted in one step, so the next grant of the name is always
            above its old number. The node must vote, because an admission could otherwise set a floor without regard to
            this counter.
            """,
        """
        \(checkVoter)
        if redis.call('EXISTS', $key.lock) == 1 then return {$reply.refused, 0} end
        local raised = math.max(floor, tonumber(redis.call('GET', $key.counter) or 0), tonumber($arg.level))
        -- A node without memory allows the HSET only after another write.
        redis.call('DEL', $key.lock)
        \(raiseFloor)
        redis.call('DEL', $key.counter)
        return {$reply.done, raised}
        """)

    static let level = RedisScript(
        name: "level", names: names(with: Level.self),
        contract: """
            Raises a node's floor. Nodes with equal floors grant the same first number for a new name, which then needs
            no second round.

            KEYS: node.
            ARGV: the level, run id.
            Returns: {1, floor}, never lower than before; {-1, 0} this incarnation may not vote.
            Atomic: of two calls at once the higher level remains, and the high-water mark is never below the floor.
            """,
        """
        \(checkVoter)
        local raised = math.max(floor, tonumber($arg.level))
        -- A node without memory allows the HSET only after another write.
        redis.call('PERSIST', $nodeKey)
        \(raiseFloor)
        return {$reply.done, raised}
        """)

    enum Sift: String, ScriptParameter { case cursor, pattern, count, idleSeconds, rewrites }

    static let sift = RedisScript(
        name: "sift", names: names(with: Sift.self) + scanStep,
        contract: """
            Finds idle counters, one step at a time.

            All keys with the same small integer (below 10 000) share one object in Redis, and with it the time of the
            last use. That time says nothing about a single counter. So such a counter is rewritten in place: SETRANGE
            with its own digits gives it an object of its own, whose time is correct from then on. The next grant makes
            it share an object again.

            KEYS: none; the counters are those that SCAN finds.
            ARGV: cursor, pattern of the counters' keys, how many keys to look through, seconds without use, 1 to
            rewrite counters with a shared object else 0.
            Returns: {next cursor, counters found, used ones, ones with a shared object, {keys of the idle ones}}.
            Atomic: reading and rewriting a counter are one step, so no grant in between is overwritten. IDLETIME needs
            a maxmemory policy that is not LFU; a lock node has noeviction.
            """,
        """
        local step = redis.call('SCAN', $arg.cursor, 'MATCH', $arg.pattern, 'COUNT', $arg.count)
        local seen, used, unwatched, idle = 0, 0, 0, {}
        local limit = tonumber($arg.idleSeconds)
        for _, key in ipairs($step.keys) do
            if redis.call('TYPE', key).ok == 'string' then
                seen = seen + 1
                if limit > 0 and redis.call('OBJECT', 'REFCOUNT', key) ~= 1 then
                    unwatched = unwatched + 1
                    if $arg.rewrites == '1' then
                        -- A node without memory allows the SETRANGE only after another write.
                        redis.call('PERSIST', key)
                        redis.call('SETRANGE', key, 0, redis.call('GET', key))
                    end
                elseif redis.call('OBJECT', 'IDLETIME', key) < limit then
                    used = used + 1
                else
                    idle[#idle + 1] = key
                end
            end
        end
        return {$step.cursor, seen, used, unwatched, idle}
        """)
}
