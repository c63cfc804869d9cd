package import HoldfastRedis

/// Jobs with different names in their field `hf_name` take turns in their queue, so that a batch buries no other work.
///
/// The queue stays one list, which any worker takes from its head. `P:hf:turns:QUEUE` has the last job of each name.
extension Lua {
    /// A name whose last job is further from the head is a batch itself, and its next job stays at the tail.
    private static let deepestTurn: Int = 2000
    /// So many names can take turns.
    private static let longestRound: Int = 100

    /// `takeTurn(queue, job, name)` moves the job at the tail of a queue forward. It stays behind the jobs of its own
    /// name, and behind one further job of each other name.
    package static let takeTurn: LuaFragment = LuaFragment(
        needs: "P call field", defines: "takeTurn", names: names,
        """
        local function takeTurn(queue, job, name)
          local list, lasts = $key.queue(queue), $key.turns(queue)
          local last, start, seen = field(lasts, name), 0, {}
          call('HSET', lasts, name, job)
          call('EXPIRE', lasts, 86400)
          if last == call('LINDEX', list, -2) then return end
          if last ~= job and field($key.job(last), $field.status) == $status.queued then
            start = call('LPOS', list, last, 'MAXLEN', \(deepestTurn))
          end
          for _, other in ipairs(start and call('LRANGE', list, start, start + \(longestRound)) or {}) do
            local its = redis.pcall('HGET', $key.job(other), $field.name) or ''
            if its == name then
              seen = {}
            elseif seen[its] then
              return call('LINSERT', list, 'BEFORE', other, call('RPOP', list))
            else
              seen[its] = true
            end
          end
        end

        """)
}
