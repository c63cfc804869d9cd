import HoldfastRedis

extension JobScripts {
    /// Frees the places of jobs that neither wait nor run any more, and admits waiting jobs.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; how many milliseconds must pass until another call, from any worker, begins a round again;
    ///   within a round, the cursor of the last reply.
    /// - Returns: `{trouble, more, cursor}`: the first error in one limit's keys, or '', which does not affect the
    ///   other limits; 1 if the round continues, else 0; and where.
    ///
    /// A finished job's place is reused immediately. This script is for jobs that end in another way (canceled,
    /// deleted, expired, lost with their worker), and for rates, which admit jobs as time passes. It also deletes
    /// limits without jobs.
    ///
    /// A round visits every limit. One call visits some 100, looks at 500 places and admits 250 jobs at most. It picks
    /// places at random, so later rounds reach the rest.
    static let refill = RedisScript(
        name: "refill", minimumVersion: minimumVersion, feature: feature,
        Lua.prelude + Lua.lenient + Lua.limits + """
            local gate, cursor = P .. ':hf:refill', ARGV[3] or '0'
            if not ARGV[3] and call('EXISTS', gate) == 1 then return { '', 0, cursor } end
            if call('EXISTS', P .. ':rl-keys') == 0 then return { '', 0, '0' } end
            call('SET', gate, '1', 'PX', ARGV[2])
            call = lenient
            local page = call('SSCAN', P .. ':rl-keys', cursor, 'COUNT', 100) or { '0', {} }
            local keys = page[2]
            local looks = math.max(1, math.min(100, math.floor(500 / #keys)))
            for turn = 1, #keys do
              local key = keys[(turn + USEC) % #keys + 1]
              local base = P .. ':rl:' .. key
              for _, job in ipairs(call('ZRANDMEMBER', base .. ':allowed', looks) or {}) do
                local status = field(P .. ':job:' .. job, 'status')
                local isOn = status == 'queued' or status == 'started' or runs(job, '')
                  or (call('ZCOUNT', P .. ':executions:' .. job, '(' .. STAMP, '+inf') or 0) > 0
                if not isOn then call('ZREM', base .. ':allowed', job) end
              end
              fill(key)
              if call('EXISTS', base .. ':allowed', base .. ':rate_limited') == 0 then
                call('SREM', P .. ':rl-keys', key)
                call('DEL', base)
              end
              if places <= 0 then return { trouble, 1, cursor } end
            end
            return { trouble, page[1] == '0' and 0 or 1, page[1] }
            """)

    /// Lists limits.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; their keys.
    /// - Returns: for each `{key, concurrency, interval, burst, allowed, waiting}`, with '' for missing values.
    ///
    /// Reads only. Atomic, so the numbers of a limit are consistent. Keys that cannot be read count as empty.
    static let listLimits = RedisScript(
        name: "listLimits",
        Lua.prelude + Lua.lenient + """
            local out = {}
            call = lenient
            for at = 2, #ARGV do
              local key = ARGV[at]
              local base = P .. ':rl:' .. key
              local known = call('HMGET', base, 'concurrency', 'hf_interval', 'hf_burst') or {}
              out[#out + 1] = { key, known[1] or '', known[2] or '', known[3] or '',
                call('ZCARD', base .. ':allowed') or 0, call('ZCARD', base .. ':rate_limited') or 0 }
            end
            return out
            """)
}
