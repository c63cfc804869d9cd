import HoldfastJobs
import HoldfastRedis

/// The scripts that keep a partition's ``ArchiveRecord``.
extension ArchiveScripts {
    static let begin: RedisScript = RedisScript(
        ofRuns: "agent.archive.begin", parameters: "id server address isMoving",
        contract: """
            Records the archive in a partition.

            - ARGV: prefix; the arguments of `admit`; 1 if the archive is about to get items.
            - Returns: the time, and that of the record, in ms; nothing if the store has another archive.
            """,
        prelude + """
            if not admit($arg.id, $arg.server, $arg.address) then return end
            if $arg.isMoving == '1' then call('HSETNX', archive, 'moved', '1') end
            return { int(MS), field(archive, 'since') }
            """)

    static let lease: RedisScript = RedisScript(
        ofRuns: "agent.archive.lease", parameters: "lease",
        contract: """
            Takes the movers' lease.

            - ARGV: prefix; the lease in ms.
            - Returns: 1 if the caller has got it, else 0.
            """,
        prelude + "return call('SET', archive .. ':mover', '', 'NX', 'PX', $arg.lease) and 1 or 0")

    static let intend: RedisScript = RedisScript(
        ofRuns: "agent.archive.intend", parameters: "server nonce",
        contract: """
            Announces a commit.

            - ARGV: prefix; the server that the caller has compared with the archive; the random part of the mark.
            - Returns: the confirmed mark, and the intents, of which the new one is the last; nothing on another server.
            Atomic: no copy of the store knows a mark without the state that its commit writes.
            """,
        prelude + """
            local now = archiveRecord()
            if now[#now] ~= $arg.server or not now[1] then return end
            local token = nextToken()
            local marks = { field(archive, 'mark') }
            local intents = field(archive, 'intents') .. token .. '.' .. $arg.nonce .. ' '
            call('HSET', archive, 'intents', intents, 'issued', token)
            for mark in string.gmatch(intents, '%S+') do marks[#marks + 1] = mark end
            return marks
            """)

    static let withdraw: RedisScript = RedisScript(
        ofRuns: "agent.archive.withdraw", parameters: "mark",
        contract: """
            Forgets an intent that the archive has refused.

            - ARGV: prefix; its mark.
            - Returns: nothing.
            """,
        prelude + """
            local intents = string.gsub(field(archive, 'intents'), '(%S+) ', { [$arg.mark] = '' })
            call('HSET', archive, 'intents', intents)
            """)

    static let note: RedisScript = RedisScript(
        ofRuns: "agent.archive.note", parameters: "subject reason",
        contract: """
            Notes the end of a pass over the items, or an item that cannot move.

            - ARGV: prefix; the time before which all ended runs were seen (ms), or an item as `KIND NAME` and the
              reason.
            - Returns: nothing.
            """,
        prelude + """
            if $arg.reason then
              call('HSET', archive .. ':stuck', $arg.subject, $arg.reason)
            elseif tonumber($arg.subject) > (tonumber(field(archive, 'swept')) or 0) then
              call('HSET', archive, 'swept', $arg.subject)
            end
            """)

    static let detach: RedisScript = RedisScript(
        ofRuns: "agent.archive.detach",
        contract: """
            Forgets the archive. The overrides stay, so that the items that were deleted so far do not come back with
            it.

            - ARGV: prefix.
            - Returns: 1 if the store had an archive.
            Atomic: a process that still has the URL cannot record the archive again.
            """,
        prelude + """
            if call('HEXISTS', archive, 'id') == 0 then return 0 end
            call('HSET', archive, 'detached', field(archive, 'id'))
            call('HSETNX', archive, 'issued', field(archive, 'written'))
            call('HDEL', archive, 'id', 'since', 'moved', 'written', 'mark', 'intents', 'server', 'addresses', 'swept')
            call('DEL', archive .. ':stuck')
            return 1
            """)

    static let attach: RedisScript = RedisScript(
        ofRuns: "agent.archive.attach", parameters: "id server address mark token hasUnknownRows",
        contract: """
            Makes the partition one of the archive's store, whatever either of them has lost.

            - ARGV: prefix; the arguments of `admit`; the mark; its token; 1 if the archive had rows that were unknown
              here.
            - Returns: 1; nothing on another server than that of `admit`.
            """,
        prelude + """
            local now = archiveRecord()
            if now[#now] ~= $arg.server then return end
            -- A copy must not pass for the former store at one of that one's addresses.
            if field(archive, 'server') ~= $arg.server then call('HDEL', archive, 'addresses') end
            call('HDEL', archive, 'detached', 'written')
            admit($arg.id, $arg.server, $arg.address)
            call('HSET', archive, 'moved', '1', 'mark',
              $arg.mark, 'intents', '', 'issued', nextToken(tonumber($arg.token)))
            -- The children that a live run has not started here may be in the archive.
            for _, status in ipairs($arg.hasUnknownRows == '1' and { 'queued', 'running', 'waiting' } or {}) do
              for _, id in ipairs(call('ZRANGE', $runKey.runs(status), 0, -1)) do
                if isStored('run', id) then call('HSET', run(id), $run.reopened, '1') end
              end
            end
            return 1
            """)

    static let supersede: RedisScript = RedisScript(
        ofRuns: "agent.archive.supersede", parameters: "data",
        contract: """
            Gives up the store's state of items for which the archive has a later one.

            - ARGV: prefix; data of the entry that cancels runs; then for each item its kind, its name, the token of its
              row, and the head of a thread or ''.
            - Returns: the kinds of the items that the store had.
            Atomic: a run that waits for one of these runs, or for its thread, finds the archive's state when it is
            woken.
            """,
        ArchiveGate.lua + OwnerScripts.lua + RunLua.stop + RunIndexScript.entries + releaseLua + """
            local function dropRun(id)
              if live(id) then
                stop(id, $arg.data)
                local known = record(run(id), $run.queue, $run.job, $run.thread)
                if known.job then dismiss(id, known.queue, known.job) end
                call('LREM', line(known.thread), 1, id)
                for _, name in ipairs(call('HKEYS', run(id))) do
                  local place = string.match(name, '^ask:(.*)$')
                  if place then call('ZREM', $runKey.approvals, id .. ':' .. place) end
                end
                finish(id, 'cancelled', '', -1)
              end
              forget(id, field(run(id), $run.status))
              call('DEL', children(id))
              call('HDEL', $runKey.checkpointsUsed, id)
              call('ZREM', $runKey.checkpointsDue, id)
              sync(id)
            end
            local had = {}
            for at = $#arg.rest, #ARGV, 4 do
              local kind, name, token = ARGV[at], ARGV[at + 1], tonumber(ARGV[at + 2])
              local active = kind == 'thread' and live(field(thread(name), 'active'))
              -- A later deletion stays.
              if (override(kind, name) or 0) > -token then
                if isStored(kind, name) then
                  had[#had + 1] = kind
                  if kind == 'run' then dropRun(name) end
                  for _, key in pairs((keysOf(kind, name))) do call('UNLINK', key) end
                end
                release(kind, name)
                if active then
                  local fields = cmsgpack.unpack(ARGV[at + 3])[2]
                  for place = 1, #fields, 2 do call('HSET', thread(name), fields[place], fields[place + 1]) end
                  call('HSET', thread(name), 'active', active)
                  call('ZADD', overrides(kind), nextToken(token), name)
                end
              end
            end
            return had
            """)
}
