import HoldfastRedis

extension LockScripts {
    static let vacant = RedisScript(
        name: "vacant",
        contract: """
            Finds the free ones among many locks. This is a hint; an attempt decides.

            KEYS: L of each lock.
            ARGV: none.
            Returns: {ms left of the lock that expires first or -1, place in KEYS of each free lock …}.
            Atomic: nothing depends on it.
            """,
        """
        local found = {-1}
        for place, key in ipairs(KEYS) do
            local left = redis.call('PTTL', key)
            if left == -2 then found[#found + 1] = place
            elseif left >= 0 and (found[1] < 0 or left < found[1]) then found[1] = left end
        end
        return found
        """)
}
