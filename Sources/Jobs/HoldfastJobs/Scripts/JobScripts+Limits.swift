import HoldfastRedis

extension JobScripts {
    enum Refill: String, ScriptParameter { case interval }

    static let refill = RedisScript(
        name: "refill", minimumVersion: minimumVersion, feature: feature,
        names: Lua.names(with: Refill.self) + .macros(["arg.cursor": "ARGV[$#arg.rest]"]),
        contract: """
            Frees the places of jobs that neither wait nor run any more, and admits waiting jobs.

            - ARGV: prefix; how many milliseconds must pass until another call, from any worker, begins a round again;
              within a round, the cursor of the last reply.
            - Returns: `{trouble, more, cursor}`: the first error in one limit's keys, or '', which does not affect the
              other limits; 1 if the round continues, else 0; and where.

            A finished job's place is reused immediately. This script is for jobs that end in another way (canceled,
            deleted, expired, lost with their worker), and for rates, which admit jobs as time passes. It also deletes
            limits without jobs.

            A round visits every limit. One call visits some 100, looks at 500 places and admits 250 jobs at most. It
            picks places at random, so later rounds reach the rest.
            """,
        [Lua.prelude, Lua.lenient, Lua.limits] + """
            local gate, cursor = $key.refill, $arg.cursor or '0'
            if not $arg.cursor and call('EXISTS', gate) == 1 then return { '', 0, cursor } end
            if call('EXISTS', $key.limits) == 0 then return { '', 0, '0' } end
            call('SET', gate, '1', 'PX', $arg.interval)
            call = lenient
            local page = call('SSCAN', $key.limits, cursor, 'COUNT', 100) or { '0', {} }
            local keys = $page.members
            local looks = math.max(1, math.min(100, math.floor(500 / #keys)))
            for turn = 1, #keys do
              local key = keys[(turn + USEC) % #keys + 1]
              local base = $key.limit(key)
              for _, job in ipairs(call('ZRANDMEMBER', base .. $tail.allowed, looks) or {}) do
                local status = field($key.job(job), $field.status)
                local isOn = status == $status.queued or status == $status.started or runs(job, '')
                  or (call('ZCOUNT', $key.executions(job), '(' .. STAMP, '+inf') or 0) > 0
                if not isOn then call('ZREM', base .. $tail.allowed, job) end
              end
              fill(key)
              if call('EXISTS', base .. $tail.allowed, base .. $tail.rateLimited) == 0 then
                call('SREM', $key.limits, key)
                call('DEL', base)
              end
              if places <= 0 then return { trouble, 1, cursor } end
            end
            return { trouble, $page.cursor == '0' and 0 or 1, $page.cursor }
            """)

    static let listLimits = RedisScript(
        name: "listLimits", names: Lua.names,
        contract: """
            Lists limits.

            - ARGV: prefix; their keys.
            - Returns: for each `{key, concurrency, interval, burst, allowed, waiting}`, with '' for missing values.

            Reads only. Atomic, so the numbers of a limit are consistent. Keys that cannot be read count as empty.
            """,
        [Lua.lenientPrelude] + """
            local out = {}
            for at = $#arg.rest, #ARGV do
              local key = ARGV[at]
              local base = $key.limit(key)
              local known = call('HMGET', base, $list(known: $limitField.concurrency, $limitField.interval, $
                $limitField.burst)) or {}
              out[#out + 1] = { key, $known.concurrency or '', $known.interval or '', $known.burst or '',
                call('ZCARD', base .. $tail.allowed) or 0, call('ZCARD', base .. $tail.rateLimited) or 0 }
            end
            return out
            """)
}
