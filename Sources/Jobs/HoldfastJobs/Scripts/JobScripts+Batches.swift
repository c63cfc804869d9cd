import HoldfastRedis

extension JobScripts {
    /// How much one call of ``settle`` does: about 5 for each job, and 4 for each of its dependencies.
    static let maximumSettling = 1500

    /// The test that a batch is still whole. Without it a producer that was frozen would complete the rest of a batch
    /// that others have begun to delete. A test removes it, and shows what happens then.
    static let wholeGuard = "redis.call('LLEN', list) ~= before or spoiled"

    enum Stage: String, ScriptParameter { case queue, batch, prepared, isLast, renamed }

    static let stage = RedisScript(
        name: "stage", names: Lua.names(with: Stage.self),
        contract: """
            Prepares a piece of a large batch: checks the jobs as `enqueue` does, and writes their records. They get the
            status `created` and are in no queue. The last piece completes the batch, in the same step.

            - ARGV: prefix; queue; the batch's id; how many of its jobs are prepared already; 1 with the last piece,
              else 0; the jobs of earlier pieces that were replaced by live ones, as a JSON object of ids; then sections
              as for `enqueue`.
            - Returns: as `enqueue`, or `{'lost'}` if the batch cannot be completed any more.

            Until the batch is complete, its jobs count as over for everybody else, so a producer that dies holds up
            nobody:

            | key | content |
            |---|---|
            | `rq:hf:batch:<batch>` | the jobs, in their order |
            | `rq:hf:staged` | incomplete batches, by the time when `settle` may delete them; 0 if they are spoiled |
            | `rq:hf:batches` | complete batches, whose jobs `settle` enqueues, by the time when it may go on |
            | field `hf_batch` of a job | the batch, a space, and the placement |
            """,
        [Lua.prelude, Lua.lenient, Lua.append, Lua.limits, Lua.standing, Lua.create] + """
            local batch, before = $arg.batch, tonumber($arg.prepared)
            local list, staged, complete = $key.batch(batch), $key.staged, $key.batches
            local problem = wrong(staged, 'zset') or wrong(complete, 'zset')
            if problem then return problem end
            local spoiled = before > 0 and tonumber(redis.call('ZSCORE', staged, batch) or '0') == 0
            if \(wholeGuard) then return { $reply.lost } end

            """ + LuaText([readSections(behind: Stage.self), judgeSections(renamed: "cjson.decode($arg.renamed)")])
                + """
                local out, added = { $reply.ok }, {}
                for index, job in ipairs(jobs) do
                  out[index + 1] = renamed[job.id] or job.id
                  if not renamed[job.id] then
                    local extras, hash, placement = job.extras, $key.job(job.id), job.placement
                    if job.over then clear(job.id) end
                    if extras.unique then hold(extras.unique, job.id) end
                    redis.call('HSET', hash, $field.status, $status.created, $field.createdAt, ISO, unpack(job.fields))
                    -- A dependency may end before this job is settled.
                    for _, name in ipairs(extras.after or NOTHING) do
                      if not isLoose(extras, name) then addReader(renamed[name] or name, job.id) end
                    end
                    local names = extras.after and rename(hash, extras, renamed)
                    if names then
                      extras.after = names
                      placement = cjson.encode(extras)
                    end
                    redis.call('HSET', hash, $field.batch, batch .. ' ' .. placement)
                    added[#added + 1] = job.id
                  end
                end
                for from = 1, #added, \(Lua.chunk) do
                  redis.call('RPUSH', list, unpack(added, from, math.min(from + \(Lua.chunk - 1), #added)))
                end
                if $arg.isLast == '1' then
                  redis.call('ZREM', staged, batch)
                  redis.call('ZADD', complete, STAMP, batch)
                else
                  redis.call('ZADD', staged, int(SEC + 60), batch)
                end
                return next(renamed) and out or { $reply.ok }
                """
    ).durable

    enum Settle: String, ScriptParameter { case batch, deletes }

    static let settle = RedisScript(
        name: "settle", names: Lua.names(with: Settle.self),
        contract: """
            Enqueues some of the jobs of complete batches, and deletes those of batches that their producers have left.

            - ARGV: prefix; a batch, or '' for all; 1 if that batch shall be deleted, should it be incomplete, else 0.
            - Returns: `{trouble, more}`: the first error, or ''; 1 if there is more to do, else 0.

            Atomic: a job leaves its batch and gets its place together, so a crash loses none, and any number of
            producers and workers can call this at the same time. If a key that a job needs has the wrong type, the
            batch waits for 5 s.
            """,
        [Lua.prelude, Lua.lenient, Lua.append, Lua.limits, Lua.standing, Lua.create] + """
            local staged, complete, looked = $key.staged, $key.batches, 0
            local function own(id, batch)
              local known = redis.call('HMGET', $key.job(id), $list(known: $field.status, $field.batch, $field.origin))
              local name, placement = string.match($known.batch or '', '^(%S+) (.*)$')
              if $known.status ~= $status.created or name ~= batch then return nil end
              return { id = id, queue = $known.origin, fields = NOTHING,
                extras = placement ~= '' and cjson.decode(placement) or NOTHING }
            end
            local function each(batch, registry, body)
              local list = $key.batch(batch)
              while looked < \(maximumSettling) do
                local id = redis.call('LINDEX', list, 0)
                if not id then return redis.call('ZREM', registry, batch) end
                local job = own(id, batch)
                if job then
                  local problem = body(job, $key.job(id))
                  if problem then
                    if trouble == '' then trouble = problem.err end
                    return redis.call('ZADD', registry, int(SEC + 5), batch)
                  end
                end
                redis.call('LPOP', list)
                looked = looked + 5
              end
            end
            local function enter(job, hash)
              local problem = misfit(job, NOTHING)
              if problem then return problem end
              create(job, NOTHING)
              redis.call('HDEL', hash, $field.batch)
              looked = looked + 4 * #(job.extras.after or NOTHING)
            end
            local function drop(job, hash)
              redis.call('UNLINK', hash, hash .. $tail.dependents)
            end
            if $arg.batch == '' then
              local function all(registry, body)
                for _, batch in ipairs(redis.call('ZRANGEBYSCORE', registry, '-inf', NOW, 'LIMIT', 0, 100)) do
                  each(batch, registry, body)
                end
              end
              all(complete, enter)
              all(staged, drop)
            elseif redis.call('ZSCORE', complete, $arg.batch) then
              each($arg.batch, complete, enter)
            elseif $arg.deletes == '1' and redis.call('ZSCORE', staged, $arg.batch) then
              redis.call('ZADD', staged, 0, $arg.batch)
              each($arg.batch, staged, drop)
            end
            flush()
            return { trouble, looked >= \(maximumSettling) and 1 or 0 }
            """)
}
