import HoldfastJobs
import HoldfastLocks
import HoldfastRedis

extension RunScripts {
    enum Create: String, ScriptParameter {
        case id, agent, digest, stem, execution, home, keep, name, policy, parent, trace, webhook, secrets
        case isOfCall, firstEntry, cancellation, reservation, idOrigin, eventKeys, takeover, deadline, keepsID
    }

    static let create = RedisScript(
        ofRuns: "agent.create",
        contract: """
            Starts a run, unless its id is in use.

            - ARGV: prefix; `Create`; then the digest and the bytes of each attachment.
            - `Create`:
              - id, agent.
              - digest: that of the request.
              - stem: the beginning of the ids of the run's jobs.
              - execution: the execution that takes the run at once, or ''.
              - home: the queue of its workers.
              - keep: the seconds for which the run is kept after its end, or -1.
              - name: the name of its thread, or ''.
              - policy: an `AgentRuns.ThreadPolicy`.
              - parent, trace, webhook, secrets: each is '' if the run has none. The trace has the form that jobs store,
                and the secrets are JSON.
              - isOfCall: 1 if a call of the parent starts the run, else 0.
              - firstEntry, cancellation: the data of the first entry, and of the entry that cancels the thread's active
                run.
              - reservation: the token of an `IDReservation`, or ''.
              - idOrigin: `drawn` at random here, `generated` by a client, or `chosen` by the caller.
              - eventKeys: those of the request, separated by spaces.
              - takeover: the `Takeover` of a fork as JSON, or ''.
              - deadline: the seconds until the deadline of the request, or ''.
              - keepsID: 1 if the id stays in use when the record has gone, else 0.
            - Returns: `{'created'}`, with the id of an active run that it has cancelled; `{'taken', queue, job, record,
              first entry, fencing token}` the execution has the new run; `{'exists', status}` the same request has
              started the run before; `{'other'}` the id belongs to another request; `{'busy', id}` the thread has this
              active run; `{'orphan'}` the parent is ending; `{'limit'}` the runs above may start no more runs;
              `{'changed'}` the run to take over has gone on; `{'used'}` a run whose record has gone had the id.
            Atomic: two requests at the same time start one run, a thread never has two active runs, and a cancellation
            of the parent either reaches the run or refuses it. A fork starts only as its unfinished original ends.
            """,
        ArchiveGate.lua + StoreCipher.guardLua() + RunLua.prelude + RunLua.stop + RunChain.takeoverLua
            + RunStore.attachmentLua + """
                \(Create.lua)
                local known = record(run(id), $run.digest, $run.status)
                takeover = takeover ~= '' and cjson.decode(takeover)
                local token = reservation ~= '' and reservation
                -- Children stay in the store while their parent is live, so only a parent that has ended may miss one.
                local isNew = idOrigin == 'drawn' or isOfCall == '1' and field(run(parent), $run.reopened) == ''
                local question = not known.digest and not isNew and missing('run', id)
                  or not known.digest and name ~= '' and missing('thread', name)
                  or not known.digest and takeover and missing('run', takeover.original)
                if question then return question end
                if known.digest and token then call('ZREM', \(IDReservation.key(.run, id: "id")), token) end
                if known.digest and known.digest ~= digest then return { 'other' } end
                if known.digest then return { 'exists', known.status } end
                local idDigest = keepsID == '1' and \(UsedIDs.digest("id"))
                if idDigest and call('ZSCORE', $runKey.ids, idDigest) then return { 'used' } end
                \(IDReservation.check(.run, id: "id", token: "token"))
                local active = name ~= '' and live(field(thread(name), 'active')) or nil
                if takeover and not isUnchanged(takeover) then return { 'changed' } end
                if takeover and active == takeover.original then active = nil end
                if active and policy == 'reject' then return { 'busy', active } end
                if isOfCall == '1' then
                  if over[field(run(parent), $run.status)] or field(run(parent), $run.stop) ~= '' then
                    return { 'orphan' }
                  end
                  if (charge(parent, {}).runs or 1) < 1 then return { 'limit' } end
                  charge(parent, { runs = 1 })
                end
                if idDigest then call('ZADD', $runKey.ids, int(SEC), idDigest) end
                if parent ~= '' then call('SADD', children(parent), id) end
                call('HSET', run(id), $run.digest, digest, $run.stem, stem, $run.queue, home, $run.home, home,
                  $run.keep, keep, $run.thread, name, $run.parent, parent, $run.agent, agent, $run.created, micros,
                  $run.trace, trace, $run.webhook, webhook)
                if secrets ~= '' then call('HSET', run(id), $run.secrets, secrets) end
                -- Release 0.1.0 has deleted runs without their streams.
                call('DEL', stream(id), absence('run', id))
                if name ~= '' then touch('thread', name) end
                for key in string.gmatch(eventKeys, '%S+') do call('HSET', run(id), key, '0') end
                attach(id, \(Create.end))
                write(id, 'created', firstEntry)
                -- The reply has only the first entry, so the caller must take such a fork in another call.
                local taker = not (takeover and takeover.events) and execution ~= '' and execution
                if taker and name ~= '' and idOrigin ~= 'chosen' then call('HSET', run(id), $run.unnamed, '1') end
                -- No worker may get to the run in time. A caller that waits for it keeps the deadline itself.
                if deadline ~= '' and not taker then alarm(id, NOW + deadline) end
                if not active and name ~= '' then
                  call('HSET', thread(name), 'active', id)
                  call('PERSIST', thread(name))
                end
                if takeover then takeOver(id, takeover) end
                if not active then
                  local queue, job = activate(id, taker)
                  if not taker then return { 'created' } end
                  local values = call('HMGET', run(id), \(RunRecord.names.map { "'\($0)'" }.joined(separator: ", ")))
                  return { 'taken', queue, job, values, call('XRANGE', journal(id), '-', '+')[1], ownerToken() }
                end
                move(id, 'pending', '', 'awaited', taker and \(OwnerScripts.awaitedUntil) or '')
                if policy ~= 'queue' then
                  -- The runs that wait are superseded too. They keep their places, so the thread learns their inputs in
                  -- order.
                  local earlier = call('LRANGE', line(name), 0, -1)
                  earlier[#earlier + 1] = active
                  for _, one in ipairs(earlier) do
                    -- The thread already remembers a resumed run, as it was at its last end. That must not stay.
                    if policy == 'replace' and live(one) and field(thread(name), 'last') ~= one then
                      call('HSET', run(one), $run.forget, '1')
                    end
                    stop(one, cancellation)
                  end
                end
                call('RPUSH', line(name), id)
                return { 'created', policy ~= 'queue' and active or nil }
                """
    ).durable
}
