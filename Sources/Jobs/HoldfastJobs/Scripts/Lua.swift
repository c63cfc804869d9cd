package import HoldfastRedis

/// Lua code that several scripts share. Each script is put together from these pieces once, when its constant is
/// created.
///
/// The scripts build all key names themselves, from the prefix in ARGV[1] and from names that they find in lists,
/// because a take learns which jobs it touches only while it runs. On a Redis Cluster the prefix has the hash tag
/// of a partition, and the client declares one key; elsewhere KEYS is empty.
///
/// All times come from the server's `TIME`, so the clocks of workers do not matter.
package enum Lua {
    /// The definitions with which every script starts.
    package static let prelude: LuaFragment = LuaFragment(LuaText([basics, jobBasics]))

    /// - `P`: the prefix of all keys.
    /// - `NOW`, `SEC`, `USEC`: the server's time in seconds, and its two parts.
    /// - `call(…)` runs a command. An error ends the script.
    /// - `field(hash, name)` returns a field, or ''.
    /// - `int(number)` returns a whole number as text. Use it for commands that run once per job: Redis writes the
    ///   numbers that a script passes with 17 digits, which costs more than the rest of the command.
    ///
    /// It ends the script if the store has a later format; see ``StoreFormat``.
    package static let basics: LuaFragment = basics(calling: "redis.call")

    /// The prelude of a script that no broken key may stop: its `call` is `lenient`.
    static let lenientPrelude: LuaFragment = LuaFragment(
        LuaText([lenientCall, basics(calling: "lenient"), jobBasics]))

    private static func basics(calling function: String) -> LuaFragment {
        LuaFragment(
            defines: "P call T SEC USEC NOW field written int", names: names,
            """
            local P = $prefix
            local call = \(function)
            local T = redis.call('TIME')\(TestClock.lua)
            do
              -- While a slot moves, the key may be on the other node, and that must not stop a heartbeat.
              local format = tonumber(redis.pcall('GET', $key.format)) or 0
              \(StoredFormat.refuseLater("format"))
            end
            local SEC, USEC = tonumber(T[1]), tonumber(T[2])
            local NOW = SEC + USEC / 1000000
            local function field(hash, name)
              return call('HGET', hash, name) or ''
            end
            local written = {}
            local function int(number)
              local text = written[number]
              if not text then
                text = string.format('%d', number)
                written[number] = text
              end
              return text
            end

            """)
    }

    /// - `STAMP`: the time as text for streams and executions. `ISO`: as text for jobs and workers (H. Hinnant's
    ///   civil_from_days).
    /// - `ring(queue)`: call it after a push into an empty queue. If the queue `hasBell`, it wakes one idle worker, see
    ///   ``Worker/waitForBells(of:in:_:)``.
    package static let jobBasics: LuaFragment = LuaFragment(
        needs: "P SEC USEC", defines: "STAMP ISO hasBell ring", names: names,
        """
        local STAMP = string.format('%d.%06d', SEC, USEC)
        local ISO
        do
          local floor = math.floor
          local days = floor(SEC / 86400)
          local rest = SEC - days * 86400
          local era = floor((days + 719468) / 146097)
          local doe = days + 719468 - era * 146097
          local yoe = floor((doe - floor(doe / 1460) + floor(doe / 36524) - floor(doe / 146096)) / 365)
          local doy = doe - (365 * yoe + floor(yoe / 4) - floor(yoe / 100))
          local mp = floor((5 * doy + 2) / 153)
          local day = doy - floor((153 * mp + 2) / 5) + 1
          local month = mp < 10 and mp + 3 or mp - 9
          local year = yoe + era * 400 + (month <= 2 and 1 or 0)
          ISO = string.format('%04d-%02d-%02dT%02d:%02d:%02d.%06dZ', year, month, day,
            floor(rest / 3600), floor(rest / 60) % 60, rest % 60, USEC)
        end
        local function hasBell(queue) return $isCluster or string.find(queue, '\(QueueName.subqueueMark)', 1, true) end
        local function ring(queue)
          local bell = hasBell(queue) and $key.bell(queue)
          if not bell or redis.pcall('LLEN', bell) ~= 0 then return end
          redis.pcall('RPUSH', bell, '')
          redis.pcall('EXPIRE', bell, 60)
        end

        """)

    /// `lenient(…)` runs a command whose error does not end the script. It returns nil then, and keeps the first error
    /// in `trouble`.
    private static let lenientCall: LuaFragment = LuaFragment(
        defines: "trouble lenient",
        """
        local trouble = ''
        local function lenient(...)
          local reply = redis.pcall(...)
          if type(reply) == 'table' and reply.err then
            if trouble == '' then trouble = reply.err end
            return nil
          end
          return reply
        end

        """)

    /// Includes `lenient`.
    ///
    /// `forgive()` makes `call` lenient from then on. Redis does not undo the writes of a script that fails. So scripts
    /// that handle a batch forgive before their first write: a broken key of one job must not stop the script in the
    /// middle of the others. But `forgive()` ends the script if the server refuses all writes, as a replica does, or a
    /// server whose disk is full. Otherwise nothing would be written, and the answer would say that all went well.
    static let lenient: LuaFragment = LuaFragment(
        needs: "P call", defines: "forgive", names: names,
        [lenientCall] + """
            local function forgive()
              redis.call('DEL', $key.nothing)
              call = lenient
            end

            """)

    /// `attempt(body, …)` calls `body(…)` for one entry of a batch. An error does not end the script: the call returns
    /// nil, and `trouble` keeps the first error.
    static let attempt: LuaFragment = LuaFragment(
        needs: "trouble", defines: "attempt",
        """
        local function attempt(body, ...)
          local fine, reply = pcall(body, ...)
          if fine then return reply end
          if trouble == '' then trouble = type(reply) == 'table' and reply.err or tostring(reply) end
          return nil
        end

        """)

    /// How many values a script passes to one command. Lua's stack holds 8000.
    static let chunk = 4000
}
