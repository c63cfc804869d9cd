import HoldfastRedis

extension LockScripts {
    static let inspect = RedisScript(
        name: "inspect", names: names + .list("name", of: "KEYS", from: 0, ["lock", "counter"]),
        contract: """
            Reads locks without changing them.

            KEYS: L and C of each lock, in turn.
            ARGV: none.
            Returns: for each hold {place in KEYS, owner value, ms left or -1, counter or '', 1 if it is a reader's else
            0}.
            Atomic: owners, times and counters belong to the same moment, so no counter is reported for the wrong owner.
            """,
        """
        local found = {}
        \(now)
        \(readToken)
        for place = 1, #KEYS, $#name do
            local owner = redis.pcall('GET', $name.lock(place))
            local count = redis.pcall('GET', $name.counter(place))
            if type(count) ~= 'string' then count = '' end
            if type(owner) == 'string' then
                count = readToken($name.lock(place), owner, count)
                found[#found + 1] = {place, owner, redis.call('PTTL', $name.lock(place)), count, 0}
            elseif owner then
                local readers = redis.pcall('ZRANGEBYSCORE', $name.lock(place), '(' .. now, '+inf', 'WITHSCORES')
                for reader = 1, #readers, 2 do
                    found[#found + 1] = {place, readers[reader], readers[reader + 1] - now, count, 1}
                end
            end
        end
        return found
        """)

    /// Lua: defines `readToken(lock, owner, counter)`, which gives the counter as it was before this owner raised it.
    static let readToken: LuaFragment = LuaFragment(
        defines: "readToken", names: names,
        """
        local function readToken(lock, owner, counter)
            local reservation = redis.pcall('HMGET', $key.reservation(lock), $list(reservation: $
              $reservationField.owner, $reservationField.token, $reservationField.run, $reservationField.held))
            if $reservation.owner ~= owner or $reservation.token ~= counter then return counter end
            return $reservation.run and string.format('%.0f', counter - 2) or $reservation.held
        end
        """)

    enum InspectLines: String, ScriptParameter { case mostTickets }

    static let inspectLines = RedisScript(
        name: "inspect.lines", names: names(with: InspectLines.self),
        contract: """
            Reads lines without changing them.

            KEYS: L of each line.
            ARGV: the largest number of tickets to read of each.
            Returns: for each ticket that has not ended {place in KEYS, ticket, rank, ms since the rank was drawn}.
            Atomic: nothing depends on it.
            """,
        """
        local found = {}
        \(now)
        for place, lock in ipairs(KEYS) do
            local line = redis.call('ZRANGE', $key.line(lock), 0, $arg.mostTickets - 1, 'WITHSCORES')
            for at = 1, #line, 2 do
                if (redis.call('ZSCORE', $key.ends(lock), line[at]) or 0) - now > 0 then
                    found[#found + 1] = {place, line[at], line[at + 1] + 0, now - line[at + 1] / 1000}
                end
            end
        end
        return found
        """)
}
