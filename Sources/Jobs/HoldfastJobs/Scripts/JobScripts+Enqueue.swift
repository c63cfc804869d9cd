import HoldfastRedis

extension JobScripts {
    /// The line that refuses a second job with the unique key of a live one. A test removes it, and shows what happens
    /// then.
    static let uniqueGuard = "local holder = extras.unique and liveHolder(extras.unique)"

    enum Enqueue: String, ScriptParameter { case queue }

    /// The beginning of a section, and each job behind its shared fields.
    enum SectionHead: String, ScriptParameter { case placement, jobs, sharedArguments }
    enum SectionJob: String, ScriptParameter { case id, data, description }

    private static let sectionNames: LuaNames =
        Lua.names + SectionHead.names("section", from: 0) + SectionJob.names("job", from: 0)

    static let enqueue = RedisScript(
        name: "enqueue", names: Lua.names,
        contract: """
            Enqueues jobs of one queue: all or none.

            - ARGV: prefix; queue; then sections (`EnqueueSection`) of jobs that share their placement and most fields.
              - A section: the placement; the number of its jobs; the number of arguments for the shared fields; the
                shared fields (field, value, …); then for each job its id, `data` and `description`.
              - The placement is '' or a JSON object: `front`; `ttl` (seconds in the queue); `at` (Unix seconds) or
                `delay` (seconds); `unique` (a key) and `adopt` (return the live job of that key instead of refusing);
                `after` (ids), `tolerant` (their failure is fine too) and `loose` (those that count as finished without
                a record); `group`; `limit` (a key); `once` (a job with this id that has ended counts as live); `chosen`
                (the id outlives the record); `reservation` (the token of an `IDReservation`).
              - The script itself sets the fields `status`, `created_at` and `enqueued_at`, by the server's clock.
              - One more argument may follow the sections: a function that must not be in `RQKeys/guarded`.
            - Returns: `{'ok'}`. Or `{'ok', id, …}` with one id per job, if live jobs were adopted in place of some. Or
              `{'live', id, …}`: the live jobs (created, waiting, running, deferred or scheduled) that prevent it, or
              `{'other', id, …}` if another call, whose record is gone, had one of these ids. Or `{'guarded'}`. Or
              `{'missing', id}` for a dependency without a record. Or an error that names a key of the wrong type, or a
              reservation that has lapsed. Then no job is written.

            Atomic: no other client sees a record that is not in its queue yet, or takes an id or a unique key between
            the test and the write. Without `once`, the id of a job that has ended (finished, failed, stopped, canceled)
            can be used again: its old record, results and registry entries are deleted, and only its execution token
            goes on counting.

            Most jobs have new ids and go to the end of the queue. They cost one command each.
            """,
        [
            Lua.prelude, Lua.lenient, Lua.append, readSections(behind: Enqueue.self), refuseGuarded, enqueuePlainly,
            Lua.limits, Lua.standing, Lua.create, judgeSections(),
        ] + """
            local out = { $reply.ok }
            for index, job in ipairs(jobs) do
              out[index + 1] = renamed[job.id] or job.id
              if not renamed[job.id] then create(job, renamed) end
            end
            flush()
            return next(renamed) and out or { $reply.ok }
            """
    ).durable

    /// After the sections have been read, `at` is the place of the argument that follows them.
    private static let refuseGuarded: LuaFragment = LuaFragment(
        needs: "P at call", names: Lua.names,
        """
        if ARGV[at] and call('SISMEMBER', $key.guarded, ARGV[at]) == 1 then return { $reply.guarded } end

        """)

    /// Reads the sections behind these parameters, and the ids of their jobs.
    static func readSections(behind parameters: (some ScriptParameter).Type) -> LuaFragment {
        LuaFragment(
            needs: "P", defines: "queue sections ids hashes plain at records count last",
            names: sectionNames + parameters.names(from: 2),
            """
            local queue, sections, ids, hashes, plain, at = $arg.queue, {}, {}, {}, true, $#arg.rest
            local records, count, last = P .. $head.job, 0, #ARGV
            while at < last do
              local first = at + $#section + tonumber($section.sharedArguments(at))
              local section = { placement = $section.placement(at), shared = at + $#section, first = first,
                last = first + $#job * tonumber($section.jobs(at)) - 1 }
              sections[#sections + 1] = section
              plain = plain and section.placement == ''
              for place = first, section.last, $#job do
                count = count + 1
                ids[count], hashes[count] = $job.id(place), records .. $job.id(place)
              end
              at = section.last + 1
            end

            """)
    }

    /// Refuses the jobs if one of them is live, or if a key has the wrong type. Nothing is written before.
    /// - Parameter renamed: In Lua, the jobs of earlier pieces that were replaced by live ones.
    static func judgeSections(renamed: String = "{}") -> LuaFragment {
        LuaFragment(
            needs:
                "NOTHING P actual field liveHolder misfit queue sections standing incomplete isLoose usedKey digestOf",
            defines: "live jobs renamed named",
            names: sectionNames + Stage.names(from: 2),
            """
            local live, jobs, renamed = { $reply.live }, {}, \(renamed)
            for _, section in ipairs(sections) do
              local extras = section.placement ~= '' and cjson.decode(section.placement) or NOTHING
              for at = section.first, section.last, $#job do
                local job = $job.id(at)
                \(IDReservation.check(.job, id: "job", token: "extras.reservation"))
                \(uniqueGuard)
                local state = standing(job)
                local isKept = extras.once and state == 'over' and not incomplete(job) and (not extras.generation $
                  or actual(job) == $status.finished
                  or (tonumber(field($key.job(job), $field.generation)) or 0) >= extras.generation)
                local used = extras.once and extras.chosen and state == 'free' and redis.call('GET', usedKey(job))
                if used and used ~= digestOf(queue, $job.data(at)) then live[1] = $reply.other end
                if state == 'live' or isKept or used then live[#live + 1] = job end
                if holder and holder ~= job then
                  if extras.adopt then renamed[job] = holder else live[#live + 1] = holder end
                end
                jobs[#jobs + 1] = { queue = queue, id = job, over = state == 'over', extras = extras,
                  placement = section.placement,
                  fields = { $field.data, $job.data(at), $field.description, $job.description(at),
                    unpack(ARGV, section.shared, section.first - 1) } }
              end
            end
            if #live > 1 then return live end
            local named = {}
            for _, job in ipairs(jobs) do
              local problem = not renamed[job.id] and misfit(job, renamed)
              if problem then return problem end
              for _, name in ipairs(not renamed[job.id] and job.extras.after or NOTHING) do
                local isKnown = named[name] or renamed[name] or isLoose(job.extras, name)
                if not isKnown and redis.call('EXISTS', $key.job(name)) == 0 then return { $reply.missing, name } end
              end
              named[job.id] = true
            end

            """)
    }

    /// Enqueues the jobs if all of them have new ids and no placement. The result is the same as that of `create`. One
    /// test for all jobs and no table for each halve the cost.
    private static let enqueuePlainly: LuaFragment = LuaFragment(
        needs: "ISO append closedTo count hashes ids plain queue sections", names: sectionNames,
        """
        for from = 1, plain and count or 0, \(Lua.chunk) do
          plain = plain and redis.call('EXISTS', unpack(hashes, from, math.min(from + \(Lua.chunk - 1), count))) == 0
        end
        if plain then
          local problem, set, index = closedTo(queue), redis.call, 0
          if problem then return problem end
          for _, section in ipairs(sections) do
            local shared, final = section.shared, section.first - 1
            for at = section.first, section.last, $#job do
              index = index + 1
              set('HSET', hashes[index], $field.status, $status.queued, $field.createdAt, ISO, $field.enqueuedAt, ISO,
                $field.data, $job.data(at), $field.description, $job.description(at), unpack(ARGV, shared, final))
            end
          end
          append(queue, ids)
          return { $reply.ok }
        end

        """)

    enum EnqueueCopies: String, ScriptParameter { case queue, job }

    static let enqueueCopies = RedisScript(
        name: "enqueueCopies", names: Lua.names(with: EnqueueCopies.self),
        contract: """
            Puts copies of a job behind it, at the end of its queue. If that job was refused, it deletes the copies.

            - ARGV: prefix; queue; the job; its copies.
            - Returns: 1 if the copies are enqueued, 0 if they are deleted.

            Runs at the end of the transaction that creates the copies; see `EnqueueCopies`.
            """,
        """
        local list, records = $prefix .. $head.queue .. $arg.queue, $prefix .. $head.job
        if redis.call('EXISTS', records .. $arg.job) == 0 then
          for at = $#arg.rest, #ARGV do redis.call('DEL', records .. ARGV[at]) end
          return 0
        end
        for from = $#arg.rest, #ARGV, \(Lua.chunk) do
          redis.call('RPUSH', list, unpack(ARGV, from, math.min(from + \(Lua.chunk - 1), #ARGV)))
        end
        return 1
        """)
}
