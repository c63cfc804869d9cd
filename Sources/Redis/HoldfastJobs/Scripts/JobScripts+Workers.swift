import HoldfastRedis

extension JobScripts {
    /// Registers a worker, so that RQ's tools list it.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; worker; the id of this worker object; how many seconds without a heartbeat the worker stays on
    ///   the lists; how many seconds without a heartbeat it keeps its name; how many queues; the queues; then fields of
    ///   the worker's hash (field, value, …).
    /// - Returns: 0, or for how many more milliseconds another worker has this name; then nothing is written.
    ///
    /// Atomic, so two workers cannot get the same name. A worker of RQ keeps its name until its record expires. The
    /// same worker object may register again. It does so when its record is gone, because the worker was frozen or the
    /// server has lost its data.
    static let register = RedisScript(
        name: "register",
        Lua.prelude + """
            local worker, instance, stays, queues = ARGV[2], ARGV[3], tonumber(ARGV[4]), tonumber(ARGV[6])
            local key = P .. ':worker:' .. worker
            if call('EXISTS', key) == 1 and call('HEXISTS', key, 'death') == 0
              and field(key, 'hf_instance') ~= instance then
              local till = tonumber(field(key, 'hf_until'))
              local left = till and (till - NOW) * 1000 or call('PTTL', key)
              if not till or left > 0 then return math.max(1, math.ceil(left)) end
            end
            call('DEL', key)
            call('HSET', key, 'birth', ISO, 'last_heartbeat', ISO, 'hf_instance', instance,
              'hf_until', NOW + tonumber(ARGV[5]), unpack(ARGV, 7 + queues))
            call('EXPIRE', key, stays)
            call('SADD', P .. ':workers', key)
            for index = 1, queues do call('SADD', P .. ':workers:' .. ARGV[6 + index], key) end
            return 0
            """)

    /// Records a sign of life of a worker.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; worker; its object's id; how many seconds without another heartbeat it stays on the lists; how
    ///   many seconds it keeps its name; its state.
    /// - Returns: 1, or 0 if the record is gone or belongs to another worker. Then the worker must register again.
    ///
    /// Atomic, so a heartbeat never creates a record that holds nothing else. It must create no key, because
    /// workers send it as ``RedisCommand/splitTolerant``.
    static let heartbeat = RedisScript(
        name: "heartbeat",
        Lua.prelude + """
            local key = P .. ':worker:' .. ARGV[2]
            if field(key, 'hf_instance') ~= ARGV[3] then return 0 end
            -- EXPIRE comes first, because a full server accepts it; see renew.
            call('EXPIRE', key, tonumber(ARGV[4]))
            call('HSET', key, 'last_heartbeat', ISO, 'hf_until', NOW + tonumber(ARGV[5]), 'state', ARGV[6])
            return 1
            """)

    /// Removes a worker from the lists. Its hash stays for a minute, marked as dead, as in RQ.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; worker; its object's id; the queues.
    /// - Returns: 1, or 0 if the record belongs to another worker.
    ///
    /// Atomic, so it never removes a later worker of the same name.
    static let deregister = RedisScript(
        name: "deregister",
        Lua.prelude + """
            local key = P .. ':worker:' .. ARGV[2]
            if field(key, 'hf_instance') ~= ARGV[3] then return 0 end
            call('SREM', P .. ':workers', key)
            for at = 4, #ARGV do call('SREM', P .. ':workers:' .. ARGV[at], key) end
            call('HSET', key, 'death', ISO, 'state', 'idle')
            call('EXPIRE', key, 60)
            call('DEL', key .. ':executions', P .. ':claims:' .. ARGV[2])
            return 1
            """)

    /// Removes a dead worker from all lists, and returns its jobs to the front of their queues.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; worker; 1 to do so even if the worker seems to live, else 0; how many executions to return at
    ///   most.
    /// - Returns: `{'forgotten', returned}`, or `{'more', returned}` if it has more executions: then call it again.
    ///   `{'alive', left}` if the worker still has its name, for `left` more milliseconds, or `{'missing'}` if nothing
    ///   is known of it; then nothing was written.
    ///
    /// A worker seems to live as long as it keeps its name; see ``register``. A worker of RQ keeps it until its record
    /// expires.
    ///
    /// Atomic, and only for executions that are registered. If the worker lives after all, its outcomes are refused.
    /// This counts neither as a retry nor as a crash.
    static let forget = RedisScript(
        name: "forget",
        Lua.prelude + Lua.lenient + Lua.release + Lua.push + Lua.leave + Lua.failing + """
            local worker, force = ARGV[2], ARGV[3] == '1'
            local key = P .. ':worker:' .. worker
            local left = 0
            if redis.call('EXISTS', key) == 1 and redis.call('HEXISTS', key, 'death') == 0 then
              local till = tonumber(field(key, 'hf_until'))
              left = till and (till - NOW) * 1000 or redis.call('PTTL', key)
              if not till and left < 0 then left = 60000 end
            end
            if left > 0 and not force then return { 'alive', math.ceil(left) } end
            local members = redis.call('SRANDMEMBER', key .. ':executions', ARGV[4] + 1)
            for _, member in ipairs(redis.call('SRANDMEMBER', P .. ':claims:' .. worker, ARGV[4] + 1)) do
              members[#members + 1] = member
            end
            -- RQ 2 lists no executions of a worker, but names its job.
            local current = field(key, 'current_job')
            for _, one in ipairs(#members == 0 and current ~= '' and running(current) or {}) do
              if one.worker == worker then members[#members + 1] = current .. ':' .. one.id end
            end
            if left <= 0 and #members == 0 and redis.call('SISMEMBER', P .. ':workers', key) == 0 then
              return { 'missing' }
            end
            local returned = 0
            for index, member in ipairs(members) do
              if index > tonumber(ARGV[4]) then return { 'more', returned } end
              local job, execution = string.match(member, '^(.+):(%w+)$')
              for _, one in ipairs(job and running(job) or {}) do
                if one.id == execution then
                  release(one.queue, job, execution, worker)
                  if unfinished(job, one.queue) and not abandon(one.queue, job, worker, execution) then
                    push(one.queue, job, true)
                    returned = returned + 1
                  end
                end
              end
              redis.call('SREM', key .. ':executions', member)
              redis.call('SREM', P .. ':claims:' .. worker, member)
            end
            for name in string.gmatch(field(key, 'queues'), '[^,]+') do
              redis.call('SREM', P .. ':workers:' .. name, key)
            end
            redis.call('SREM', P .. ':workers', key)
            redis.call('DEL', key, key .. ':executions', P .. ':claims:' .. worker)
            return { 'forgotten', returned }
            """)
}
