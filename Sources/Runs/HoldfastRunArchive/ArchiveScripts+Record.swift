import HoldfastJobs
import HoldfastRedis

/// The scripts that keep a partition's ``ArchiveRecord``.
extension ArchiveScripts {
    /// Records the archive in a partition.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; the arguments of `admit`; 1 if the archive is about to get items.
    /// - Returns: the time, and that of the record, in ms; nothing if the store has another archive.
    static let begin: RedisScript = RedisScript(
        ofRuns: "agent.archive.begin",
        prelude + """
            if not admit(ARGV[2], ARGV[3], ARGV[4]) then return end
            if ARGV[5] == '1' then call('HSETNX', archive, 'moved', '1') end
            return { int(MS), field(archive, 'since') }
            """)

    /// Takes the movers' lease.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; the lease in ms.
    /// - Returns: 1 if the caller has got it, else 0.
    static let lease: RedisScript = RedisScript(
        ofRuns: "agent.archive.lease",
        prelude + "return call('SET', archive .. ':mover', '', 'NX', 'PX', ARGV[2]) and 1 or 0")

    /// Announces a commit.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; the server that the caller has compared with the archive; the random part of the mark.
    /// - Returns: the confirmed mark, and the intents, of which the new one is the last; nothing on another server.
    /// Atomic: no copy of the store knows a mark without the state that its commit writes.
    static let intend: RedisScript = RedisScript(
        ofRuns: "agent.archive.intend",
        prelude + """
            local now = archiveRecord()
            if now[#now] ~= ARGV[2] or not now[1] then return end
            local token = nextToken()
            local marks = { field(archive, 'mark') }
            local intents = field(archive, 'intents') .. token .. '.' .. ARGV[3] .. ' '
            call('HSET', archive, 'intents', intents, 'issued', token)
            for mark in string.gmatch(intents, '%S+') do marks[#marks + 1] = mark end
            return marks
            """)

    /// Forgets an intent that the archive has refused.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; its mark.
    /// - Returns: nothing.
    static let withdraw: RedisScript = RedisScript(
        ofRuns: "agent.archive.withdraw",
        prelude + """
            local intents = string.gsub(field(archive, 'intents'), '(%S+) ', { [ARGV[2]] = '' })
            call('HSET', archive, 'intents', intents)
            """)

    /// Notes the end of a pass over the items, or an item that cannot move.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; the time before which all ended runs were seen (ms), or an item as `KIND NAME` and the reason.
    /// - Returns: nothing.
    static let note: RedisScript = RedisScript(
        ofRuns: "agent.archive.note",
        prelude + """
            if ARGV[3] then
              call('HSET', archive .. ':stuck', ARGV[2], ARGV[3])
            elseif tonumber(ARGV[2]) > (tonumber(field(archive, 'swept')) or 0) then
              call('HSET', archive, 'swept', ARGV[2])
            end
            """)

    /// Forgets the archive. The overrides stay, so that the items that were deleted so far do not come back with it.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix.
    /// - Returns: 1 if the store had an archive.
    /// Atomic: a process that still has the URL cannot record the archive again.
    static let detach: RedisScript = RedisScript(
        ofRuns: "agent.archive.detach",
        prelude + """
            if call('HEXISTS', archive, 'id') == 0 then return 0 end
            call('HSET', archive, 'detached', field(archive, 'id'))
            call('HSETNX', archive, 'issued', field(archive, 'written'))
            call('HDEL', archive, 'id', 'since', 'moved', 'written', 'mark', 'intents', 'server', 'addresses', 'swept')
            call('DEL', archive .. ':stuck')
            return 1
            """)

    /// Makes the partition one of the archive's store, whatever either of them has lost.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; the arguments of `admit`; the mark; its token; 1 if the archive had rows that were unknown here.
    /// - Returns: 1; nothing on another server than that of `admit`.
    static let attach: RedisScript = RedisScript(
        ofRuns: "agent.archive.attach",
        prelude + """
            local now = archiveRecord()
            if now[#now] ~= ARGV[3] then return end
            -- A copy must not pass for the former store at one of that one's addresses.
            if field(archive, 'server') ~= ARGV[3] then call('HDEL', archive, 'addresses') end
            call('HDEL', archive, 'detached', 'written')
            admit(ARGV[2], ARGV[3], ARGV[4])
            call('HSET', archive, 'moved', '1', 'mark', ARGV[5], 'intents', '', 'issued', nextToken(tonumber(ARGV[6])))
            -- The children that a live run has not started here may be in the archive.
            for _, status in ipairs(ARGV[7] == '1' and { 'queued', 'running', 'waiting' } or {}) do
              for _, id in ipairs(call('ZRANGE', P .. ':hf:runs:' .. status, 0, -1)) do
                if isStored('run', id) then call('HSET', run(id), 'reopened', '1') end
              end
            end
            return 1
            """)

    /// Gives up the store's state of items for which the archive has a later one.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; data of the entry that cancels runs; then for each item its kind, its name, the token of its
    ///   row, and the head of a thread or ''.
    /// - Returns: the kinds of the items that the store had.
    /// Atomic: a run that waits for one of these runs, or for its thread, finds the archive's state when it is woken.
    static let supersede: RedisScript = RedisScript(
        ofRuns: "agent.archive.supersede",
        ArchiveGate.lua + OwnerScripts.lua + RunLua.stop + RunIndexScript.entries + releaseLua + """
            local function dropRun(id)
              if live(id) then
                stop(id, ARGV[2])
                local known = record(run(id), 'queue', 'job', 'thread')
                if known.job then dismiss(id, known.queue, known.job) end
                call('LREM', line(known.thread), 1, id)
                for _, name in ipairs(call('HKEYS', run(id))) do
                  local place = string.match(name, '^ask:(.*)$')
                  if place then call('ZREM', P .. ':hf:approvals', id .. ':' .. place) end
                end
                finish(id, 'cancelled', '', -1)
              end
              forget(id, field(run(id), 'status'))
              call('DEL', children(id))
              call('HDEL', P .. ':hf:checkpoints:used', id)
              call('ZREM', P .. ':hf:checkpoints:due', id)
              sync(id)
            end
            local had = {}
            for at = 3, #ARGV, 4 do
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
