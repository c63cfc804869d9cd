import HoldfastRedis

/// Keeps the parked runs in groups, and lets one run of a group probe for all.
///
/// A group is the JSON array of an ``Obstacle``'s kind, the workers' queue, the runs' name, the tool, and the
/// ``Parking/cause`` if it is known.
///
/// | key | content |
/// |---|---|
/// | `P:hf:parked` | for each group the run that makes the next attempt, or '' |
/// | `P:hf:parked:DIGEST` | the runs of a group, by the time at which they were parked |
/// | `P:hf:parked:DIGEST:due` | those that wait for their turn, by their places in the line |
/// | `P:hf:parked:DIGEST:tenants` | the last place that each ``Parking/tenant`` has got |
///
/// While runs wait for their turn, another run of their group is awake or has an early alarm. If that run is parked
/// again, it passes the turn on. If it leaves the group, it releases several others. So the number of attempts grows
/// quickly when a server is back, and one lucky attempt does not wake thousands of runs.
enum ParkingScripts {
    private static let releasedByEach: Int = 4
    /// The pause between two probes is an eighth of the outage's age, up to so many seconds.
    private static let longestPause: Int = 10

    /// A part of ``RunLua/prelude``, which declares `unpark` before it.
    ///
    /// - `park(id, kind, tool, earliest, cause, tenant)` puts a run into its group. With `earliest` it waits in line.
    /// - `earliestOf(id, place)`: when a run with this place may try. Release 0.7.0 has that time as the place.
    /// - `unpark(id, group)` takes it out.
    /// - `wakeBy(id, time)` wakes a waiting run at this time, unless its alarm is earlier.
    static let lua: String = """
        local function members(group) return $runKey.parked(redis.sha1hex(group)) end
        local function wakeBy(id, time)
          if time <= NOW then return wake(id, '') end
          local known = record(run(id), $run.status, $run.home, $run.alarm)
          local own = known.alarm and call('ZSCORE', $key.scheduled(known.home) .. '.callbacks', known.alarm)
          if known.status == 'waiting' and own and tonumber(own) > time then alarm(id, time) end
        end
        local function earliestOf(id, place) return tonumber(call('HGET', run(id), $run.earliest) or place) end
        local function giveTurn(group, pause)
          while true do
            local id, place = unpack(call('ZPOPMIN', members(group) .. ':due'))
            if not id then return '' end
            if live(id) then
              wakeBy(id, math.max(earliestOf(id, place), NOW + pause))
              return id
            end
          end
        end
        function unpark(id, group)
          local groups, key = $runKey.parked, members(group)
          if field(run(id), $run.parked) == group then call('HDEL', run(id), $run.parked, $run.earliest) end
          call('ZREM', key, id)
          call('ZREM', key .. ':due', id)
          if call('EXISTS', key) == 0 then
            call('DEL', key .. ':tenants')
            return call('HDEL', groups, group)
          end
          if field(groups, group) == id then call('HSET', groups, group, '') end
          for _ = 1, \(releasedByEach) do giveTurn(group, 0) end
        end
        local function park(id, kind, tool, earliest, cause, tenant)
          local known = record(run(id), $run.home, $run.agent, $run.parked)
          local groups, group = $runKey.parked, cjson.encode({ kind, known.home, known.agent, tool, cause })
          if known.parked and known.parked ~= group then unpark(id, known.parked) end
          local key, prober = members(group), field(groups, group)
          call('HSET', run(id), $run.parked, group)
          call('ZADD', key, 'NX', int(MS), id)
          if earliest then
            local head = call('ZRANGE', key .. ':due', 0, 0, 'WITHSCORES')[2] or 0
            local place = math.floor(math.max(head, call('HGET', key .. ':tenants', tenant) or 0)) + 1
            call('HSET', key .. ':tenants', tenant, int(place))
            call('HSET', run(id), $run.earliest, earliest)
            call('ZADD', key .. ':due', int(place), id)
          end
          if prober ~= id and live(prober) then return end
          local age = NOW - call('ZRANGE', key, 0, 0, 'WITHSCORES')[2] / 1000
          call('HSET', groups, group, giveTurn(group, math.min(age / 8, \(longestPause))))
        end
        """

    enum Park: String, ScriptParameter {
        case id, job, kind, tool, earliest, latest, cause, tenant
    }

    static let park = RedisScript(
        ofRuns: "agent.park",
        contract: """
            Parks a run that has just begun to wait. Without this call, the run keeps its own alarm.

            - ARGV: prefix; `Park`.
            - `Park`:
              - id.
              - job: the job that has let the run wait.
              - kind, tool: those of the `Obstacle`.
              - earliest, latest: those of a `Parking/Probe` in Unix seconds, or ''.
              - cause, tenant: see `Parking`.
            - Returns: nothing.
            Atomic: a run that has been woken since stays awake, and a run gives up its alarm only for a turn.
            """,
        RunLua.prelude + """
            \(Park.lua)
            local known = record(run(id), $run.status, $run.job)
            if known.status ~= 'waiting' or known.job ~= job then return end
            if latest ~= '' then alarm(id, tonumber(latest)) end
            park(id, kind, tool, earliest ~= '' and earliest, cause ~= '' and cause or nil, tenant)
            """)

    static let unpark = RedisScript(
        ofRuns: "agent.unpark", parameters: "id queue job execution",
        contract: """
            Takes a run that has passed its obstacle out of its group.

            - ARGV: prefix; id; queue, job and execution of the activation.
            - Returns: nothing; `{'lost'}` the execution no longer has the run.
            Atomic: the run leaves its group only together with the release of others.
            """,
        RunLua.prelude + """
            local id, queue, job, execution = unpack(ARGV, $#arg.id, $#arg.execution)
            local known = record(run(id), $run.job, $run.parked)
            \(RunScripts.ownerGuard)
            if known.parked then unpark(id, known.parked) end
            """)

    static let below = RedisScript(
        ofRuns: "agent.parked-below", parameters: "id",
        contract: """
            Finds a parked run below a run.

            - ARGV: prefix; id.
            - Returns: the id of one that has the fewest runs above it, or nothing.
            """,
        RunLua.prelude + """
            if call('EXISTS', $runKey.parked) == 0 then return end
            local tree, seen, at = { $arg.id }, {}, 1
            while tree[at] do
              for _, child in ipairs(call('SMEMBERS', children(tree[at]))) do
                if call('HEXISTS', run(child), $run.parked) == 1 then return child end
                if not seen[child] then tree[#tree + 1], seen[child] = child, true end
              end
              at = at + 1
            end
            """)

    enum List: String, ScriptParameter {
        case home, only, most
    }

    static let list = RedisScript(
        ofRuns: "agent.parked",
        contract: """
            Reads the groups. It drops the runs that a worker of an earlier release has ended.

            - ARGV: prefix; `List`.
            - `List`:
              - home: the queue of the workers.
              - only: the name of the runs, or '' for all.
              - most: how many runs of each group to return.
            - Returns: `{kind, name, tool, count, {id, milliseconds, …}}` for each group.
            """,
        RunLua.prelude + """
            \(List.lua)
            local found = {}
            for _, group in ipairs(call('HKEYS', $runKey.parked)) do
              local kind, queue, name, tool = unpack(cjson.decode(group))
              if queue == home and (only == '' or only == name) then
                for _, id in ipairs(call('ZRANGE', members(group), 0, 19)) do
                  if not live(id) then unpark(id, group) end
                end
                local first = call('ZRANGE', members(group), 0, most - 1, 'WITHSCORES')
                if first[1] then found[#found + 1] = { kind, name, tool, call('ZCARD', members(group)), first } end
              end
            end
            return found
            """)
}
