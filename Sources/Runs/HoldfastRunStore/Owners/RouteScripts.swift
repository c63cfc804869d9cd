import HoldfastJobs
package import HoldfastRedis

/// The scripts of ``RunRouter``.
///
/// | key | content |
/// |---|---|
/// | `P:hf:served:QUEUE` | the names that workers know, by the end of that promise; '' if one may know further names |
/// | `P:hf:routes:QUEUE` | the subqueue of each name that not all workers know, and of each ``UnfitRoute`` |
package enum RouteScripts {
    /// - `route(home, name)`: gives a name its subqueue, and returns that.
    /// - `isServed(home, name)`: whether a live worker knows the name, or may know it and has not refused it.
    static let lua: String = """
        local function served(home) return $runKey.served(home) end
        local function route(home, name)
          local plain = string.gsub(string.sub(name, 1, 60), '[^%w_-]', '-')
          if plain ~= name or name == 'intermediate' then
            plain = plain .. '.' .. string.sub(redis.sha1hex(name), 1, 12)
          end
          local queue = home .. '\(QueueName.subqueueMark)' .. plain
          call('HSETNX', routes(home), name, queue)
          return queue
        end
        local function isServed(home, name)
          if call('SCARD', $key.queueWorkers(home)) == 0 then return false end
          local ends = call('ZMSCORE', served(home), name, '')
          if (tonumber(ends[1]) or 0) > MS then return true end
          return (tonumber(ends[2]) or 0) > MS and call('HEXISTS', routes(home), name) == 0
        end

        """

    package static let announce: RedisScript = RedisScript(
        ofRuns: "agent.announce", parameters: "queue lifetime",
        contract: """
            Announces the names that a worker knows. If these are all that it knows and other workers differ, every name
            gets its subqueue before a run goes astray. Also removes some routes that have neither a worker nor a run.

            - ARGV: prefix; queue; for how many ms the announcement holds; the names.
            - Returns: nothing.
            Atomic: a subqueue that has a run keeps its route, by which workers find it.
            """,
        RunLua.prelude + lua + """
            local home, ends = $arg.queue, int(MS + $arg.lifetime)
            call('ZREMRANGEBYSCORE', served(home), '-inf', int(MS))
            local isComplete = true
            for at = $#arg.rest, #ARGV do
              call('ZADD', served(home), ends, ARGV[at])
              if ARGV[at] == '' then isComplete = false end
            end
            call('PEXPIRE', served(home), $arg.lifetime)
            if isComplete and call('ZCARD', served(home)) > #ARGV - 3 then
              for _, name in ipairs(call('ZRANGE', served(home), 0, -1)) do
                if name ~= '' then route(home, name) end
              end
            end
            local some = call('HRANDFIELD', routes(home), 10, 'WITHVALUES') or {}
            for at = 1, #some, 2 do
              local name, queue = some[at], some[at + 1]
              local list = $key.queue(queue)
              if not call('ZSCORE', served(home), name) and call('EXISTS', list, $key.wip(queue),
                $key.scheduled(queue), $key.failed(queue)) == 0
              then
                call('HDEL', routes(home), name)
                call('SREM', $key.queues, list)
              end
            end
            """)

    /// Begins the scripts with which a run's worker passes it on.
    private static let passing: String =
        RunLua.prelude + lua + """
            local id, queue, job, execution = unpack(ARGV, $#arg.id, $#arg.execution)
            local known = record(run(id), $run.job, $run.home, $run.agent, $run.stop)
            \(RunScripts.ownerGuard)
            -- A cancelled run must reach its code even if the store is full.
            if known.stop then call('DEL', $key.nothing) end

            """

    package static let forward: RedisScript = RedisScript(
        ofRuns: "agent.forward", parameters: "id queue job execution needsOwnCode",
        contract: """
            Passes a run from a worker that does not know its name to the subqueue of that name.

            - ARGV: prefix; id; queue, job and execution of the activation; 1 if only the run's own code can end it.
            - Returns: `{'served'}` or `{'unserved'}`; `{'lost'}` the execution no longer has the run.
            Atomic: the new job replaces the old one, and a cancellation that has just arrived still reaches any worker.
            """,
        passing + """
            local own = route(known.home, known.agent)
            local target = activate(id, nil, $arg.needsOwnCode == '1' and own)
            if not isServed(known.home, known.agent) then return { 'unserved' } end
            -- The run was the first of its subqueue, and stays that.
            if queue == own and target == own then
              call('LMOVE', $key.queue(own), $key.queue(own), 'RIGHT', 'LEFT')
            end
            return { 'served' }
            """)

    package static let offer: RedisScript = RedisScript(
        ofRuns: "agent.offer", parameters: "id queue job execution",
        contract: """
            Passes a cancelled run to the workers that have its code. If they are gone, an alarm brings it back to all.

            - ARGV: prefix; id; queue, job and execution of the activation.
            - Returns: as `forward`. An unserved run stays with its execution.
            Atomic: the new job replaces the old one.
            """,
        passing + """
            if (tonumber(call('ZSCORE', served(known.home), known.agent)) or 0) <= MS then return { 'unserved' } end
            activate(id, nil, route(known.home, known.agent))
            alarm(id, SEC + 10)
            return { 'served' }
            """)

    package static let refuse: RedisScript = RedisScript(
        ofRuns: "agent.refuse", parameters: "id queue job execution worker deadline knewOfCancellation",
        contract: """
            Passes a run from a worker whose code does not fit it to the workers that have not tried.

            - ARGV: prefix; id; queue, job and execution of the activation; the worker's name; the run's deadline (Unix
              seconds), or ''; 1 if the worker knew of a cancellation when it began, else 0.
            - Returns: `{'ok'}`; `{'lost'}` the execution no longer has the run.
            Atomic: the new job replaces the old one, in a subqueue that workers can find.
            """,
        passing + """
            local own, refusers = record(run(id), $run.refusers, $run.slots, $run.gate, $run.entries,
              $run.stop), { $arg.worker }
            -- Code that does not fit may still be able to undo, and nothing else would bring the run back to it.
            if own.stop and $arg.knewOfCancellation == '0' then
              activate(id)
              return { 'ok' }
            end
            local aside = known.home .. '\(UnfitRoute.queueSuffix)'
            for _, worker in ipairs(decode(own.refusers)) do
              local isLive = call('SISMEMBER', $key.queueWorkers(known.home), $key.worker(worker)) == 1
                or call('SISMEMBER', $key.queueWorkers(aside), $key.worker(worker)) == 1
              if isLive and worker ~= $arg.worker then refusers[#refusers + 1] = worker end
            end
            table.sort(refusers)
            local key = '\\n' .. cjson.encode({ known.agent, refusers })
            local target = known.home .. '\(QueueName.subqueueMark)unfit.' .. string.sub(redis.sha1hex(key), 1, 16)
            call('HSET', routes(known.home), key, target)
            -- Runs that fit must not wait for its slots.
            if own.slots and not own.gate then vacate(id) end
            local _, heir = activate(id, nil, target)
            call('HSET', run(id), $run.unfit, heir, $run.misfit, own.entries, $run.refusers, cjson.encode(refusers))
            park(id, '\(Obstacle.Kind.code.rawValue)', '')
            if $arg.deadline ~= '' and not own.stop then alarm(id, math.max(tonumber($arg.deadline), NOW + 1)) end
            return { 'ok' }
            """)
}
