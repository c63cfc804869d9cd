import HoldfastRedis
import HoldfastValues

extension JobScripts {
    enum Migrate: String, ScriptParameter { case most }

    /// `migrations[N](most)` brings at most so many items from the format before N to N, and returns whether none is
    /// left. It may be called again at any time. It names its keys itself, because later formats may not have them.
    private static let migrations = LuaFragment(
        needs: "P call", defines: "migrations", names: Lua.names,
        """
        local migrations = {}
        migrations[11] = function(most)
          -- A process had a private queue for a run that it executed. Workers give a run without a job a new one.
          local runs = call('ZRANGE', P .. ':hf:attached', 0, most - 1)
          for _, id in ipairs(runs) do
            local queue, job = unpack(call('HMGET', P .. '\(RunKey.infix)' .. id, 'queue', 'job'))
            if queue and job and string.find(queue, '^agents%-%x+$') then
              call('DEL', P .. ':job:' .. job)
              for _, kind in ipairs({ 'queue', 'scheduled', 'wip', 'lease', 'workers' }) do
                call('DEL', P .. ':' .. kind .. ':' .. queue)
              end
              call('SREM', P .. ':queues', P .. ':queue:' .. queue)
            end
            call('ZREM', P .. ':hf:attached', id)
          end
          if #runs == most then return false end
          -- The ids of runs outlive their records. No run changes its status meanwhile, so places can be counted.
          local places = P .. ':hf:format:places'
          for _, status in ipairs({ 'pending', 'queued', 'running', 'waiting', 'completed', 'stopped', 'failed',
            'cancelled' }) do
            local from = tonumber(call('HGET', places, status)) or 0
            local ids = call('ZRANGE', P .. ':hf:runs:' .. status, from, from + most - 1, 'WITHSCORES')
            for at = 1, #ids, 2 do
              local second = math.floor(ids[at + 1] / 1000)
              call('ZADD', P .. ':hf:ids', second, string.sub(redis.sha1hex(ids[at]), 1, 20))
            end
            if ids[1] then
              call('HINCRBY', places, status, #ids / 2)
              return false
            end
          end
          call('DEL', places)
          -- A paused cron entry got a time when it was defined again.
          for _, name in ipairs(call('SMEMBERS', P .. ':hf:cron:paused')) do
            call('ZREM', P .. ':hf:cron:next', name)
          end
          return true
        end

        """)

    static let migrate = RedisScript(
        name: "migrate", names: Lua.names(with: Migrate.self),
        contract: """
            Takes one step of the next migration that is due; see `StoreFormat`.

            - ARGV: prefix; how many items to migrate at most, or 0 to write nothing.
            - Returns: the format that the store has now, or the names of the living workers that write an earlier one.
              RQ's own workers do not count, because RQ's keys never change.

            Atomic, so a migration that is killed goes on with the next item, and the number grows with the last one.
            """,
        [Lua.basics, migrations] + """
            local format, most = tonumber(call('GET', $key.format)) or \(StoredFormat.unnumbered), tonumber($arg.most)
            local isDue, earlier = format < \(StoredFormat.current), {}
            if isDue and most == 0 then return format end
            for _, key in ipairs(call('SMEMBERS', $key.workers)) do
              local till = tonumber(field(key, $workerField.until))
                or field(key, $workerField.version) == 'holdfast' and math.huge or 0
              if till > NOW and (tonumber(field(key, $workerField.format)) or 0) < \(StoredFormat.current) then
                earlier[#earlier + 1] = string.sub(key, #P + #$head.worker + 1)
              end
            end
            if earlier[1] then return earlier end
            if not isDue then return format end
            -- A full server accepts a script whose first write frees memory, and it needs workers to get empty.
            call('DEL', $key.nothing)
            if not migrations[format + 1](most) then return format end
            call('SET', $key.format, int(format + 1))
            return format + 1
            """)
}
