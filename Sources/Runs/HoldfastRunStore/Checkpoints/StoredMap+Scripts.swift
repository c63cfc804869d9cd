package import HoldfastRedis

extension StoredMap {
    package static let writeScript: RedisScript = RedisScript(
        ofRuns: "map.write", parameters: "map token empties",
        contract: """
            Checks the fence, raises it, and changes the map.

            - ARGV: prefix; the map; the token, or '' to pass the fence; 1 to empty the map first; then for each change
              `delete`, `add` or `put`, the key and the value.
            - Returns: '' after the write; the fence if it is above the token.
            Atomic: no write of an earlier holder follows one of a later holder.
            """,
        StoredMap.lua + StoreCipher.guardLua() + """
            local fence = redis.call('GET', keys.fence)
            if $arg.token ~= '' then
              if fence and tonumber(fence) > tonumber($arg.token) then return fence end
              redis.call('SET', keys.fence, $arg.token)
              -- Checkpoints expire with their last run, and this is a later one.
              for _, key in ipairs(fence ~= $arg.token and { keys.values, keys.order } or {}) do
                redis.call('PERSIST', key)
              end
            end
            if $arg.empties == '1' then redis.call('UNLINK', keys.values, keys.order) end
            for at = $#arg.rest, #ARGV, 3 do
              local change, key = ARGV[at], ARGV[at + 1]
              if change == 'delete' then
                redis.call('HDEL', keys.values, key)
                redis.call('ZREM', keys.order, key)
              else
                redis.call(change == 'add' and 'HSETNX' or 'HSET', keys.values, key, ARGV[at + 2])
                redis.call('ZADD', keys.order, 0, key)
              end
            end
            changed($arg.empties == '1')
            return ''
            """
    ).durable

    package static let readScript: RedisScript = RedisScript(
        ofRuns: "map.read", parameters: "map",
        contract: """
            Reads values.

            - ARGV: prefix; the map; the keys.
            - Returns: the value of each key, or nothing for it.
            """,
        StoredMap.lua + """
            local found = {}
            for at = $#arg.rest, #ARGV, 1000 do
              for _, value in ipairs(redis.call('HMGET', keys.values, unpack(ARGV, at, math.min(at + 999, #ARGV)))) do
                found[#found + 1] = value
              end
            end
            return found
            """)
}
