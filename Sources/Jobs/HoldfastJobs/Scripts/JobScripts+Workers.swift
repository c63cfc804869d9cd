import HoldfastRedis

extension JobScripts {
    enum Register: String, ScriptParameter { case worker, instance, staysListed, keepsName, queueCount }

    static let register = RedisScript(
        name: "register", names: Lua.names(with: Register.self),
        contract: """
            Registers a worker, so that RQ's tools list it.

            - ARGV: prefix; worker; the id of this worker object; how many seconds without a heartbeat the worker stays
              on the lists; how many seconds without a heartbeat it keeps its name; how many queues; the queues; then
              fields of the worker's hash (field, value, …).
            - Returns: 0, or for how many more milliseconds another worker has this name; then nothing is written.

            Atomic, so two workers cannot get the same name. A worker of RQ keeps its name until its record expires. The
            same worker object may register again. It does so when its record is gone, because the worker was frozen or
            the server has lost its data.
            """,
        [Lua.prelude] + """
            local worker, instance, stays, queues = $arg.worker, $arg.instance, tonumber($arg.staysListed), $
              tonumber($arg.queueCount)
            local key = $key.worker(worker)
            if call('EXISTS', key) == 1 and call('HEXISTS', key, $workerField.death) == 0
              and field(key, $workerField.instance) ~= instance then
              local till = tonumber(field(key, $workerField.until))
              local left = till and (till - NOW) * 1000 or call('PTTL', key)
              if not till or left > 0 then return math.max(1, math.ceil(left)) end
            end
            call('DEL', key)
            call('HSET', key, $workerField.birth, ISO, $workerField.lastHeartbeat, ISO, $workerField.instance, instance,
              $workerField.until, NOW + tonumber($arg.keepsName), unpack(ARGV, $#arg.rest + queues))
            call('EXPIRE', key, stays)
            call('SADD', $key.workers, key)
            for index = 1, queues do call('SADD', $key.queueWorkers(ARGV[$($#arg.rest - 1) + index]), key) end
            return 0
            """)

    enum Heartbeat: String, ScriptParameter { case worker, instance, staysListed, keepsName, state }

    static let heartbeat = RedisScript(
        name: "heartbeat", names: Lua.names(with: Heartbeat.self),
        contract: """
            Records a sign of life of a worker.

            - ARGV: prefix; worker; its object's id; how many seconds without another heartbeat it stays on the lists;
              how many seconds it keeps its name; its state.
            - Returns: 1, or 0 if the record is gone or belongs to another worker. Then the worker must register again.

            Atomic, so a heartbeat never creates a record that holds nothing else. It must create no key, because
            workers send it as `RedisCommand/splitTolerant`.
            """,
        [Lua.prelude] + """
            local key = $key.worker($arg.worker)
            if field(key, $workerField.instance) ~= $arg.instance then return 0 end
            -- EXPIRE comes first, because a full server accepts it; see renew.
            call('EXPIRE', key, tonumber($arg.staysListed))
            call('HSET', key, $workerField.lastHeartbeat, ISO, $workerField.until, NOW + tonumber($arg.keepsName), $
              $workerField.state, $arg.state)
            return 1
            """)

    enum Deregister: String, ScriptParameter { case worker, instance }

    static let deregister = RedisScript(
        name: "deregister", names: Lua.names(with: Deregister.self),
        contract: """
            Removes a worker from the lists. Its hash stays for a minute, marked as dead, as in RQ.

            - ARGV: prefix; worker; its object's id; the queues.
            - Returns: 1, or 0 if the record belongs to another worker.

            Atomic, so it never removes a later worker of the same name.
            """,
        [Lua.prelude] + """
            local key = $key.worker($arg.worker)
            if field(key, $workerField.instance) ~= $arg.instance then return 0 end
            call('SREM', $key.workers, key)
            for at = $#arg.rest, #ARGV do call('SREM', $key.queueWorkers(ARGV[at]), key) end
            call('HSET', key, $workerField.death, ISO, $workerField.state, 'idle')
            call('EXPIRE', key, 60)
            call('DEL', key .. $tail.workerExecutions, $key.claims($arg.worker))
            return 1
            """)

    enum Forfeit: String, ScriptParameter { case worker, liveness }

    static let forfeit = RedisScript(
        name: "forfeit", names: Lua.names(with: Forfeit.self),
        contract: """
            Ends the leases of a worker that is known to be dead, and frees its name. `repair` then returns its jobs.

            - ARGV: prefix; worker; the identity of an abandoned `LivenessLock`.
            - Returns: 1, or 0 if the worker's record names another lock; then nothing is written.

            A request of the dead worker may still be on its way. So `rq:hf:forfeited` keeps the former end of each
            lease, for those who must not overtake such a request.

            Atomic, so it never ends the leases of a later worker of the same name.
            """,
        [Lua.prelude] + """
            local key = $key.worker($arg.worker)
            if field(key, $workerField.liveness) ~= $arg.liveness then return 0 end
            call('HSET', key, $workerField.until, 0)
            call('ZREMRANGEBYSCORE', $key.forfeited, '-inf', NOW)
            for _, member in ipairs(call('SUNION', $key.claims($arg.worker), key .. $tail.workerExecutions)) do
              local job = string.match(member, '^(.+):%w+$')
              local queue = job and string.match(field($key.job(job), $field.execution), '^(.+):%w+$')
              local ends = queue and tonumber(call('ZSCORE', $key.lease(queue), member))
              if ends and ends > NOW then
                call('ZADD', $key.forfeited, 'GT', ends, job)
                call('ZADD', $key.lease(queue), SEC - 1, member)
              end
            end
            local last = call('ZRANGE', $key.forfeited, -1, -1, 'WITHSCORES')[2]
            if last then call('EXPIREAT', $key.forfeited, int(math.ceil(last))) end
            return 1
            """)

    enum Forget: String, ScriptParameter { case worker, evenIfAlive, most }

    static let forget = RedisScript(
        name: "forget", names: Lua.names(with: Forget.self),
        contract: """
            Removes a dead worker from all lists, and returns its jobs to the front of their queues.

            - ARGV: prefix; worker; 1 to do so even if the worker seems to live, else 0; how many executions to return
              at most.
            - Returns: `{'forgotten', returned}`, or `{'more', returned}` if it has more executions: then call it again.
              `{'alive', left}` if the worker still has its name, for `left` more milliseconds, or `{'missing'}` if
              nothing is known of it; then nothing was written.

            A worker seems to live as long as it keeps its name; see `register`. A worker of RQ keeps it until its
            record expires.

            Atomic, and only for executions that are registered. If the worker lives after all, its outcomes are
            refused. This counts neither as a retry nor as a crash.
            """,
        [Lua.prelude, Lua.lenient, Lua.release, Lua.push, Lua.running, Lua.failing] + """
            local worker, force = $arg.worker, $arg.evenIfAlive == '1'
            local key = $key.worker(worker)
            local left = 0
            if redis.call('EXISTS', key) == 1 and redis.call('HEXISTS', key, $workerField.death) == 0 then
              local till = tonumber(field(key, $workerField.until))
              left = till and (till - NOW) * 1000 or redis.call('PTTL', key)
              if not till and left < 0 then left = 60000 end
            end
            if left > 0 and not force then return { $reply.alive, math.ceil(left) } end
            local members = redis.call('SRANDMEMBER', key .. $tail.workerExecutions, $arg.most + 1)
            for _, member in ipairs(redis.call('SRANDMEMBER', $key.claims(worker), $arg.most + 1)) do
              members[#members + 1] = member
            end
            -- RQ 2 lists no executions of a worker, but names its job.
            local current = field(key, $workerField.currentJob)
            for _, one in ipairs(#members == 0 and current ~= '' and running(current) or {}) do
              if one.worker == worker then members[#members + 1] = current .. ':' .. one.id end
            end
            if left <= 0 and #members == 0 and redis.call('SISMEMBER', $key.workers, key) == 0 then
              return { $reply.missing }
            end
            local returned = 0
            for index, member in ipairs(members) do
              if index > tonumber($arg.most) then return { $reply.more, returned } end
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
              redis.call('SREM', key .. $tail.workerExecutions, member)
              redis.call('SREM', $key.claims(worker), member)
            end
            for name in string.gmatch(field(key, $workerField.queues), '[^,]+') do
              redis.call('SREM', $key.queueWorkers(name), key)
            end
            redis.call('SREM', $key.workers, key)
            redis.call('DEL', key, key .. $tail.workerExecutions, $key.claims(worker))
            return { $reply.forgotten, returned }
            """)
}
