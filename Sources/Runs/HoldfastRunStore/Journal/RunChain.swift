import HoldfastLocks

/// The runs that continue one another. The id of each of them leads to the newest one.
///
/// | field or key | content |
/// |---|---|
/// | `first`, in each later run | the id of the first run |
/// | `latest`, in the first run | the id of the newest run; the first run is kept as long as that one |
/// | `P:hf:sent:FIRST` | the keys of the events that later runs have got, by their time |
enum RunChain {
    /// - `current(id)`: the newest run of the chain, and its first run. Both are `id` outside of a chain.
    /// - `spare(id, status)`: whether retention must keep this run, because its chain is live or an undo needs it. It
    ///   then moves the run to the end of its list, out of the way of the others.
    /// - `expireFirst(id)`: lets the first run of the chain expire together with this one, or keeps it again.
    static let lua: String = """
        local function sentKeys(first) return $runKey.sent(first) end
        local function current(id)
          local own = record(run(id), $run.latest, $run.first, $run.created)
          if own.latest or not own.first then return own.latest or id, id end
          local first = record(run(own.first), $run.latest, $run.created)
          -- The first run may have been deleted after the end of its chain, and its id used again.
          if first.latest and tonumber(first.created) <= tonumber(own.created) then return first.latest, own.first end
          return id, id
        end
        local function spare(id, status)
          if not live(field(run(id), $run.latest)) and not isNeeded(id) then return false end
          move(id, status, status)
          return true
        end
        local function expireFirst(id)
          local _, first = current(id)
          local life = call('PTTL', run(id))
          for _, key in ipairs(first ~= id and { run, journal, files, stream, sentKeys } or {}) do
            if life == -1 then call('PERSIST', key(first)) else call('PEXPIRE', key(first), life) end
          end
        end
        """

    /// `startSuccessor(id, successor)` creates the run of a ``Successor``, and gives it the place of `id` in its chain,
    /// in its thread and below its parent. The caller must then end `id`.
    static let startLua: String = """
        local function startSuccessor(id, successor)
          local heir, _, first = successor.id, current(id)
          local known = record(run(id), $run.thread, $run.parent, $run.waiters)
          local names = { 'home', 'keep', 'thread', 'parent', 'agent', 'webhook', 'secrets', 'waiters', 'generation' }
          local fields = { 'first', first, 'digest', successor.digest, 'stem', successor.stem, 'created', micros,
            'trace', '', 'entries', int(#successor.entries) }
          local inherited = record(run(id), unpack(names))
          for _, name in ipairs(names) do
            if inherited[name] then fields[#fields + 1], fields[#fields + 2] = name, inherited[name] end
          end
          call('HSET', run(heir), unpack(fields))
          for number, entry in ipairs(successor.entries) do
            call('XADD', journal(heir), int(number) .. '-0', 'kind', entry[1], 'at', micros, 'data', entry[2])
          end
          if first == id then call('DEL', sentKeys(id)) end
          call('HSET', run(first), $run.latest, heir)
          if known.thread ~= '' then call('HSET', thread(known.thread), 'active', heir) end
          if known.parent ~= '' then call('SADD', children(known.parent), heir) end
          if known.waiters then call('HDEL', run(id), $run.waiters) end
          activate(heir)
        end

        """

    /// The functions for a ``Takeover``. They need ``RunLua/stop``.
    ///
    /// - `isUnchanged(takeover)`: whether the original is still as the caller has read it.
    /// - `handOver(heir, id)`: keeps the records that the fork's undos may need; see ``UndoRetention``.
    /// - `takeOver(heir, takeover)`: ends the original with its children and its jobs, so that nobody can resume it.
    ///   Without `lastData` it only cancels the original. With `events` the new run gets its place in its chain.
    static let takeoverLua: String = """
        local function isUnchanged(takeover)
          local known = record(run(takeover.original), $run.entries, $run.wakes, $run.fork)
          return not takeover.entries or not known.fork and tonumber(known.entries) == takeover.entries
            and tonumber(known.wakes or 0) == takeover.wakes
        end
        local function inherit(heir, id, events)
          local _, first = current(id)
          local known = record(run(id), $run.webhook, $run.waiters, $run.generation)
          if field(run(heir), $run.webhook) == '' then call('HSET', run(heir), $run.webhook, known.webhook) end
          for _, name in ipairs({ 'waiters', 'generation' }) do
            if known[name] then call('HSET', run(heir), name, known[name]) end
          end
          call('HDEL', run(id), $run.waiters)
          if first == id then call('DEL', sentKeys(id)) end
          call('HSET', run(heir), $run.first, first)
          call('HSET', run(first), $run.latest, heir)
          for _, event in ipairs(events) do write(heir, event[1], event[2]) end
        end
        local function handOver(heir, id)
          if call('HEXISTS', run(id), $run.undoable) == 1 then adopt(heir, id) end
          keepTree(id)
        end
        local function takeOver(heir, takeover)
          local id = takeover.original
          local known = record(run(id), $run.jobs, $run.status)
          if not known.status or known.status == 'completed' then return end
          call('HSET', run(id), $run.fork, heir)
          handOver(heir, id)
          if not takeover.lastData then
            if over[known.status] then move(id, known.status, known.status) else stop(id, takeover.cancellation) end
            return
          end
          if takeover.events then inherit(heir, id, takeover.events) end
          for job in string.gmatch(known.jobs or '', '%S+') do cancelJob(job, false) end
          for _, child in ipairs(call('SMEMBERS', children(id))) do stop(child, takeover.cancellation) end
          if known.status == 'queued' then dropJob(id) end
          -- A worker may have taken the job.
          call('HSET', run(id), $run.job, '')
          closeQuestions(id, takeover.questions)
          write(id, 'finished', takeover.lastData)
          dropNote(id)
          if takeover.owes[1] then
            owe(id, takeover.owes)
            handOver(heir, id)
          end
          if over[known.status] then return move(id, known.status, known.status) end
          if not takeover.events then report(id, field(run(id), $run.entries), 'cancelled', takeover.lastData) end
          finish(id, takeover.events and 'completed' or 'cancelled', '', -1)
        end

        """
}

extension RunStore {
    /// The id itself, unless its run has continued as a new one. It is `current(id)` for runs that may be archived.
    func latest(of run: String) async throws(RunError) -> String {
        guard let own = try await record(of: run) else { return run }
        guard own.latest == nil, let id = own.first else { return own.latest ?? run }
        guard let first = try await record(of: id), first.created <= own.created else { return run }
        return first.latest ?? run
    }
}

extension AgentRuns {
    /// The newest of the runs that have continued this one, or the id itself. See ``RunEnd/successor``.
    /// - Throws: ``RunError``
    public func latest(of run: String) async throws(RunError) -> String {
        try await store.holding(run).latest(of: run)
    }
}
