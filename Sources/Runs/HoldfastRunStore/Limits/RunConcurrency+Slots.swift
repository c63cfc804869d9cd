import HoldfastRedis

extension RunConcurrency {
    /// A gate is the set `P:hf:slots:GATE` of the runs that have a slot, and their line `P:hf:slotline:GATE`. A run's
    /// field `slots` has its gates with their limits, and `gate` the one where it waits. A slot needs no lease: the
    /// script that lets its run wait or end also frees it, and a run whose worker dies goes to another worker.
    ///
    /// - `grant(gate, limit, except)`: gives free slots to the runs in the line, and wakes all of them but one.
    /// - `vacate(id)`: frees the slots of a run, and takes it out of its line. With ``SharedGates`` a job does that.
    static let lua: String = """
        local function slots(gate) return $runKey.slots(gate) end
        local function slotline(gate) return $runKey.slotline(gate) end
        local function grant(gate, limit, except)
          while call('SCARD', slots(gate)) < limit do
            local id = call('ZPOPMIN', slotline(gate))[1]
            if not id then return end
            if live(id) and field(run(id), $run.gate) == gate then
              local held = decode(field(run(id), $run.slots))
              held[gate] = limit
              call('SADD', slots(gate), id)
              call('HSET', run(id), $run.slots, cjson.encode(held))
              call('HDEL', run(id), $run.gate)
              if id ~= except then wake(id) end
            end
          end
        end
        local function vacate(id)
          local known = record(run(id), $run.slots, $run.gate, $run.member, $run.home)
          call('HDEL', run(id), $run.slots, $run.gate, $run.member)
          if known.member then
            local job = 'vacate-' .. redis.sha1hex(known.member)
            spawn(known.home .. '.callbacks', job, '\(RunScripts.vacateFunction)',
              { member = known.member, gates = decode(known.slots) }, 'frees the slots of ' .. id, '60', '10', '[5]',
              '0')
            return call('HSET', $key.job(job), $field.resultTTL, '0')
          end
          if known.gate then call('ZREM', slotline(known.gate), id) end
          for gate, limit in pairs(decode(known.slots)) do
            call('SREM', slots(gate), id)
            grant(gate, limit)
          end
        end
        """

    /// Begins the scripts that admit a run. A job is repeated if its worker dies just after it has let the run wait, so
    /// the status cannot say whether the run needs slots.
    static let ownerLua: String = """
        local id, queue, job, execution = unpack(ARGV, $#arg.id, $#arg.execution)
        local known = record(run(id), $run.job, $run.status, $run.member, $run.home, $run.created)
        \(RunScripts.ownerGuard)
        if not live(id) then return { 'lost' } end
        if known.status == 'waiting' then move(id, 'queued', 'waiting') end

        """

    static let admit: RedisScript = RedisScript(
        ofRuns: "agent.admit", parameters: "id queue job execution",
        contract: """
            Takes a slot at each gate, in their order, or puts the run into the line of the first gate that is full. A
            slot that was granted under a higher limit is given back if the gate has too many runs.

            - ARGV: prefix; id; queue, job and execution of the activation; then the name and the limit of each gate.
            - Returns: the number of the full gate, from 1, or 0; `{'lost'}` the execution no longer has the run.
            Atomic: a gate never has more runs than its limit, and a free slot is never left while runs wait for it.
            """,
        OwnerScripts.lua + ownerLua + """
            local held, isSurplus = decode(field(run(id), $run.slots)), false
            for at = $#arg.rest, #ARGV, 2 do
              local gate, limit = ARGV[at], tonumber(ARGV[at + 1])
              if held[gate] and held[gate] ~= limit then
                held[gate] = limit
                call('HSET', run(id), $run.slots, cjson.encode(held))
                isSurplus = isSurplus or call('SCARD', slots(gate)) > limit
                grant(gate, limit, id)
                held = decode(field(run(id), $run.slots))
              end
            end
            if isSurplus then vacate(id) end
            for at = $#arg.rest, #ARGV, 2 do
              local gate = ARGV[at]
              if call('SISMEMBER', slots(gate), id) == 0 then
                -- A caller that has died frees no slot.
                for _, other in ipairs(call('SRANDMEMBER', slots(gate), 3)) do
                  local isIdle = field(run(other), $run.status) == 'waiting' and field(run(other), $run.gate) == ''
                  if isIdle or not live(other) or isAbandoned(other) then call('SREM', slots(gate), other) end
                end
                call('HSET', run(id), $run.gate, gate)
                call('ZADD', slotline(gate), known.created, id)
                grant(gate, tonumber(ARGV[at + 1]), id)
                if call('SISMEMBER', slots(gate), id) == 0 then
                  -- It may have lost only this slot. Waiting with those of later gates could be a deadlock.
                  for later = at + 2, #ARGV, 2 do
                    if call('SREM', slots(ARGV[later]), id) == 1 then grant(ARGV[later], tonumber(ARGV[later + 1])) end
                  end
                  return (at - 4) / 2
                end
              end
            end
            return 0
            """)
}

extension RunStore {
    /// - Returns: the first gate that is full, or nil if the run has all its slots.
    package func admit(
        _ run: String, as activation: RunJournal.Activation, at gates: [RunConcurrency.Gate]
    ) async throws(RunError) -> RunConcurrency.Gate? {
        guard !gates.isEmpty else { return nil }
        let arguments: [RedisArgument] = [RedisArgument(run)] + activation.arguments + gates.arguments
        let full: Int? =
            whole.isPartitioned
            ? try await SharedGates(self).admit(run, arguments, at: gates)
            : try await call(RunConcurrency.admit, arguments).integer.map { Int($0) }
        guard let full else { throw .lostOwnership(run: run) }
        return gates.indices.contains(full - 1) ? gates[full - 1] : nil
    }
}

extension [RunConcurrency.Gate] {
    var arguments: [RedisArgument] { flatMap { [RedisArgument($0.name), RedisArgument($0.limit)] } }
}
