import HoldfastRedis

/// The steps of a fenced value. Its hash holds `fence`, `value` and `sequence`.
enum ResourceScripts {
    /// Raises the fence and reads.
    ///
    /// KEYS: the resource's hash.
    /// ARGV: token.
    /// Returns: {1, value or nil}; {0, fence} the token is stale.
    /// Atomic: no write with a lower token can land between the raising and the reading.
    static let raise = RedisScript(name: "resource.raise", raising).durable

    private static let raising: String = """
        local fence = tonumber(redis.call('HGET', KEYS[1], 'fence') or 0)
        local token = tonumber(ARGV[1])
        if token < fence then return {0, fence} end
        if token > fence then redis.call('HSET', KEYS[1], 'fence', ARGV[1]) end
        return {1, redis.call('HGET', KEYS[1], 'value')}
        """

    /// Begins an update: finds its earlier result, or raises the fence and reads.
    ///
    /// KEYS: the resource's hash; the record of the idempotency key.
    /// ARGV: token.
    /// Returns: {2, result or nil} the update has been written; otherwise as ``raise``.
    /// Atomic: if there is no record, no earlier holder can write one any more.
    static let begin: RedisScript = RedisScript(
        name: "resource.begin",
        """
        if redis.call('EXISTS', KEYS[2]) == 1 then return {2, redis.call('HGET', KEYS[2], 'result')} end

        """ + raising
    ).durable

    /// Reads unless the fence is above the token.
    ///
    /// KEYS: the resource's hash.
    /// ARGV: token.
    /// Returns: {1, value or nil}; {0, fence} the token is stale.
    /// Atomic: fence and value are of the same moment.
    static let read = RedisScript(
        name: "resource.read",
        """
        local fence = tonumber(redis.call('HGET', KEYS[1], 'fence') or 0)
        if tonumber(ARGV[1]) < fence then return {0, fence} end
        return {1, redis.call('HGET', KEYS[1], 'value')}
        """)

    /// Writes once.
    ///
    /// KEYS: the resource's hash; the record of the idempotency key, a hash of `token`, `sequence`, `value` (its
    /// SHA-1), and the `result` of an update.
    /// ARGV: token, value, seconds to remember the key; optionally the result.
    /// Returns: {1, token, sequence} written; {2, token, sequence} had been written; {0, fence, 0} the token is stale;
    /// {3, 0, 0} the key was used for another value.
    /// Atomic: the check, the write and the key's record cannot be torn apart by a crash or another holder.
    static let apply = RedisScript(
        name: "resource.apply",
        """
        local first = redis.call('HMGET', KEYS[2], 'token', 'sequence', 'value')
        if first[1] then
            if first[3] ~= redis.sha1hex(ARGV[2]) then return {3, 0, 0} end
            return {2, tonumber(first[1]), tonumber(first[2])}
        end
        local fence = tonumber(redis.call('HGET', KEYS[1], 'fence') or 0)
        local token = tonumber(ARGV[1])
        if token < fence then return {0, fence, 0} end
        local sequence = redis.call('HINCRBY', KEYS[1], 'sequence', 1)
        redis.call('HSET', KEYS[1], 'fence', ARGV[1], 'value', ARGV[2])
        redis.call('HSET', KEYS[2], 'token', ARGV[1], 'sequence', sequence, 'value', redis.sha1hex(ARGV[2]))
        if ARGV[4] then redis.call('HSET', KEYS[2], 'result', ARGV[4]) end
        redis.call('EXPIRE', KEYS[2], ARGV[3])
        return {1, token, sequence}
        """
    ).durable
}
