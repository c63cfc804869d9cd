import HoldfastJobs
import HoldfastRedis
import HoldfastValues

/// The scripts that move items between the store and the archive; see ``ArchiveGate``.
///
/// An item travels as MessagePack, in the form in which Redis returns its keys. Its head has its name, its hash, and
/// for a run its entry in the index and the checkpoints that it has used. Chunks have the other keys.
package enum ArchiveScripts {
    /// The most bytes that one call reads. A single item may be larger.
    private static let batchBytes: Int = 8 << 20
    private static let chunkBytes: Int = 128 << 10

    /// `release(kind, name)` removes an override, after which the archive has the truth.
    static let releaseLua: String = """
        local function release(kind, name)
          call('ZREM', overrides(kind), name)
          call('DEL', absence(kind, name))
          call('HDEL', archive .. ':stuck', kind .. ' ' .. name)
          call('HSET', archive, stampOf(name), nextToken())
        end

        """

    /// - `admit(id, server, address)`: records the archive, and the server that the caller has compared with it.
    ///   Returns false if the store has another archive, or detached it.
    /// - `confirm(earlier, mark)`: lets the store rely on a commit. Returns false if it has confirmed another one since
    ///   the commit began, because the archive may have lost this one in between.
    /// - `headOf(kind, name)`: the head of an item.
    static let prelude: String =
        ArchiveGate.lua + Lua.prelude.source + RunField.lua + RunIndexScript.entries + releaseLua + """
            -- A full store refuses only a script whose first write may need memory, and moving items frees memory.
            call('DEL', archive .. ':nothing')
            local MS = SEC * 1000 + math.floor(USEC / 1000)
            local used, due, expiring = $runKey.checkpointsUsed, $runKey.checkpointsDue, $runKey.expiring
            \(RunKey.lua)
            local function admit(id, server, address)
              local own, detached, checked, addresses = unpack(call('HMGET', archive, 'id', 'detached', 'server',
                'addresses'))
              if detached == id or own and own ~= id then return false end
              if not own then call('HSET', archive, 'id', id, 'since', int(MS)) end
              if checked ~= server then call('HSET', archive, 'server', server) end
              if not string.find('\\n' .. (addresses or ''), '\\n' .. address .. '\\n', 1, true) then
                -- The oldest addresses make room.
                call('HSET', archive, 'addresses', string.sub((addresses or '') .. address .. '\\n', -2000))
              end
              return true
            end
            local function confirm(earlier, mark)
              local current = field(archive, 'mark')
              if current == earlier then call('HSET', archive, 'mark', mark, 'intents', '') end
              return current == earlier or current == mark
            end
            local function headOf(kind, name)
              local keys = keysOf(kind, name)
              if kind == 'map' then
                local fields = { 'fence', call('GET', keys.fence) or '', 'entries', int(call('HLEN', keys.values)) }
                return cmsgpack.pack({ name, fields })
              end
              local stored, names, values, fields = call('HGETALL', keys.hash), {}, {}, {}
              for at = 1, #stored, 2 do names[#names + 1], values[stored[at]] = stored[at], stored[at + 1] end
              table.sort(names)
              for at, one in ipairs(names) do fields[2 * at - 1], fields[2 * at] = one, values[one] end
              if kind == 'thread' then return cmsgpack.pack({ name, fields }) end
              return cmsgpack.pack({ name, fields, field(index, name), field(used, name) })
            end

            """

    /// - `lifeOf(kind, name)`: the ms until an item expires, or -1; and whether that is only the default retention
    ///   from before the archive, which the archive's age replaces.
    /// - `rests(kind, name, cutoff)`: whether an item may move. Live runs must not need the archive.
    private static let rules: String = """
        \(UndoRetention.rulesLua)
        local function isLive(id)
          local status = id and id ~= '' and call('HGET', run(id), $run.status)
          return status and not over[status]
        end
        local function lifeOf(kind, name)
          local life = -1
          for _, key in ipairs({ select(2, keysOf(kind, name)) }) do life = math.max(life, call('PTTL', key)) end
          if life < 0 or kind ~= 'run' then return life, false end
          local known = record(run(name), $run.keep, $run.updated, $run.status, $run.latest, $run.lifetime)
          return life, known.keep == '\(AgentRuns.usualRetention.wholeSeconds)' and not known.latest
            and tonumber(known.updated) <= tonumber(field(archive, 'since'))
            and (known.lifetime == known.keep .. ' -1' or not call('ZSCORE', expiring, known.status .. ':' .. name))
        end
        local function rests(kind, name, cutoff)
          if kind == 'map' then return true end
          if kind == 'thread' then
            local hash = keysOf(kind, name).hash
            return not isLive(field(hash, 'active')) and call('EXISTS', run(field(hash, 'last'))) == 0
          end
          local known = record(run(name), $run.status, $run.updated, $run.parent, $run.latest, $run.agent)
          if not over[known.status] or known.updated * 1000 >= cutoff then return false end
          if isLive(known.parent) or isLive(known.latest) or isNeeded(name) then return false end
          for _, child in ipairs(call('SRANDMEMBER', $runKey.children(name), 5)) do
            if isLive(child) then return false end
          end
          -- A limit on the number of runs counts those in the store, and bounds their memory by itself.
          return not call('ZSCORE', $runKey.kept(known.status, known.agent), name)
        end

        """

    static let snapshot: RedisScript = RedisScript(
        ofRuns: "agent.archive.snapshot", parameters: "id kind cutoff source",
        contract: """
            Gives the items that rest an override, and reads them.

            - ARGV: prefix; the archive's id; kind; the time since which items must rest, in microseconds; the sorted
              set that has named them; then the names.
            - Returns: for each of the first names: 0 if it stays in that set; 1 if it has left the set's due part; or
              its token, the digest of its head, when it expires (ms) or '', its last use (microseconds), 1 if it had
              the default retention, its head, and its chunks, each with part, first and last number, field and data; or
              the text of an error.
            Atomic: an item is read as it was at one moment.
            """,
        prelude + rules + """
            if field(archive, 'id') ~= $arg.id then return redis.error_reply('ERR the store has another archive') end
            local kind, cutoff, source, bytes = $arg.kind, tonumber($arg.cutoff), $arg.source, 0
            -- A new token must take its item out of the due part.
            nextToken(cutoff)
            local function addChunk(chunks, part, first, last, name, content)
              local data = cmsgpack.pack(content)
              chunks[#chunks + 1], bytes = { part, first, last, name, data }, bytes + #data
            end
            local function addEntries(chunks, part, key)
              local entries, size = {}, 0
              local function flush()
                local first, last = string.match(entries[1][1], '^%d+'), string.match(entries[#entries][1], '^%d+')
                addChunk(chunks, part, first, last, '', entries)
                entries, size = {}, 0
              end
              for _, entry in ipairs(call('XRANGE', key, '-', '+')) do
                entries[#entries + 1], size = entry, size + #entry[2][#entry[2]] + 256
                if size > \(chunkBytes) then flush() end
              end
              if entries[1] then flush() end
            end
            -- A chunk with a single pair can be found by its field.
            local function addPairs(chunks, part, list, most)
              for at = 1, #list, 2 * most do
                local content = { unpack(list, at, math.min(at + 2 * most - 1, #list)) }
                addChunk(chunks, part, at, at, most == 1 and list[at] or '', content)
              end
            end
            local function take(name)
              local last = override(kind, name)
              if last and (last < 0 or last >= cutoff) then return 0 end
              if not isStored(kind, name) then
                call('ZREM', source, name)
                call('HDEL', archive .. ':stuck', kind .. ' ' .. name)
                if last then bury(kind, name) end
                return 1
              end
              if not rests(kind, name, cutoff) then
                if last then touch(kind, name) end
                return source == overrides(kind) and 1 or 0
              end
              local keys, chunks, token = keysOf(kind, name), {}, nextToken()
              call('ZADD', overrides(kind), token, name)
              if kind == 'run' then
                -- The usage of the run is counted before it leaves.
                sync(name)
                local known = record(keys.hash, 'updated', 'latest')
                -- The first run of a chain leads to the newest one, and must be kept as long.
                last = known.latest and token or known.updated * 1000
                addEntries(chunks, 'journal', keys.journal)
                addEntries(chunks, 'stream', keys.stream)
                addPairs(chunks, 'files', call('HGETALL', keys.files), 1)
                addPairs(chunks, 'sent', call('ZRANGE', keys.sent, 0, -1, 'WITHSCORES'), 500)
              elseif kind == 'map' then
                addPairs(chunks, 'values', call('HGETALL', keys.values), 500)
              end
              local head, life, isDefault = headOf(kind, name), lifeOf(kind, name)
              bytes = bytes + #head
              return { token, redis.sha1hex(head), life >= 0 and not isDefault and int(MS + life) or '',
                string.format('%.0f', last), isDefault and 1 or 0, head, chunks }
            end
            local replies = {}
            for at = $#arg.rest, #ARGV do
              if bytes > \(batchBytes) then break end
              -- An item whose keys are damaged must not hold up the others.
              local isRead, reply = pcall(take, ARGV[at])
              replies[#replies + 1] = isRead and reply or tostring(type(reply) == 'table' and reply.err or reply)
            end
            return replies
            """)

    static let evict: RedisScript = RedisScript(
        ofRuns: "agent.archive.evict", parameters: "earlier mark kind floor",
        contract: """
            Deletes the items whose rows are written, unless they have changed since they were read.

            - ARGV: prefix; the arguments of `confirm`; kind; a token that all later ones must exceed; then name, token
              and digest of each item.
            - Returns: the names of the deleted items; nothing if the commit cannot be confirmed.
            Atomic: a run that is resumed at the same time either stays, or is restored for that.
            """,
        prelude + rules + """
            if not confirm($arg.earlier, $arg.mark) then return end
            local kind, gone = $arg.kind, {}
            nextToken(tonumber($arg.floor))
            local function unlistRun(id)
              local known = record(run(id), $run.status, $run.thread, $run.updated)
              local name = known.thread or ''
              -- A thread from before the archive has no override yet, and the default retention of its runs.
              if name ~= '' and isStored('thread', name) then
                call('ZADD', overrides('thread'), 'NX', known.updated .. '000', name)
                if select(2, lifeOf('run', id)) then call('PERSIST', keysOf('thread', name).hash) end
              end
              call('ZREM', $runKey.runs(known.status), id)
              call('ZREM', expiring, known.status .. ':' .. id)
              call('ZREM', due, id)
              call('HDEL', used, id)
            end
            for at = $#arg.rest, #ARGV, 3 do
              local name = ARGV[at]
              if override(kind, name) == tonumber(ARGV[at + 1]) and redis.sha1hex(headOf(kind, name)) == ARGV[at + 2]
              then
                if kind == 'run' then unlistRun(name) end
                for _, key in pairs((keysOf(kind, name))) do call('UNLINK', key) end
                if kind == 'run' then sync(name) end
                release(kind, name)
                gone[#gone + 1] = name
                if tonumber(ARGV[at + 1]) > tonumber(call('HGET', archive, 'written') or 0) then
                  call('HSET', archive, 'written', ARGV[at + 1])
                end
              end
            end
            return gone
            """)

    static let restore: RedisScript = RedisScript(
        ofRuns: "agent.archive.restore", parameters: "kind name stamp id server address token expires head",
        contract: """
            Gives the store the archive's answer to a question: an item, or that there is none.

            - ARGV: prefix; kind, name and stamp of the question; the arguments of `admit`. For an item also its token;
              when it expires (ms) or ''; its head; then part and data of each chunk.
            - Returns: nothing. The caller asks again.
            Atomic: an item that was deleted, or restored and moved again, since the question does not come back.
            """,
        prelude + """
            local kind, name = $arg.kind, $arg.name
            local question = missing(kind, name)
            if not question or question[5] ~= $arg.stamp then return end
            -- The answer was compared with the data of one server, and holds for no other.
            local now = question[4]
            if now[#now] ~= $arg.server or not now[1] or not admit($arg.id, $arg.server, $arg.address) then return end
            if not $arg.token then return call('SET', absence(kind, name), '', 'EX', 60) end
            local keys, head, expires = keysOf(kind, name), cmsgpack.unpack($arg.head),
              $arg.expires ~= '' and $arg.expires
            if kind == 'run' then sync(name) end
            call('ZADD', overrides(kind), nextToken(tonumber($arg.token)), name)
            for at = $#arg.rest, #ARGV, 2 do
              local part, content = ARGV[at], cmsgpack.unpack(ARGV[at + 1])
              if part == 'journal' or part == 'stream' then
                for _, entry in ipairs(content) do call('XADD', keys[part], entry[1], unpack(entry[2])) end
              elseif part == 'sent' then
                for place = 1, #content, 2 do call('ZADD', keys.sent, content[place + 1], content[place]) end
              else
                call('HSET', keys[part], unpack(content))
                for place = 1, part == 'values' and #content or 0, 2 do call('ZADD', keys.order, 0, content[place]) end
              end
            end
            local fields = head[2]
            if kind ~= 'map' then
              for at = 1, #fields, 1000 do call('HSET', keys.hash, unpack(fields, at, math.min(at + 999, #fields))) end
            elseif fields[2] ~= '' then
              call('SET', keys.fence, fields[2])
            end
            if kind == 'run' then
              local known, ends = record(keys.hash, 'status', 'updated'), expires and int(expires / 1000 + 1)
              call('ZADD', $runKey.runs(known.status), known.updated, name)
              -- With its old entry, the index does not count the run's usage again.
              call('HSET', index, name, head[3])
              place(name, cjson.decode(head[3]), true)
              if ends then call('ZADD', expiring, ends, known.status .. ':' .. name) end
              if head[4] ~= '' then
                call('HSET', used, name, head[4])
                call('ZADD', due, ends or '+inf', name)
              end
            end
            for _, key in pairs(expires and keys or {}) do call('PEXPIREAT', key, expires) end
            """)

    static let settle: RedisScript = RedisScript(
        ofRuns: "agent.archive.settle", parameters: "earlier mark kind",
        contract: """
            Removes the tombstones whose rows the archive has deleted.

            - ARGV: prefix; the arguments of `confirm`; kind; then the name and the token of each tombstone.
            - Returns: 1; nothing if the commit cannot be confirmed.
            Atomic: a later tombstone of the same name stays.
            """,
        prelude + """
            if not confirm($arg.earlier, $arg.mark) then return end
            local kind = $arg.kind
            for at = $#arg.rest, #ARGV, 2 do
              local name = ARGV[at]
              if override(kind, name) == -ARGV[at + 1] then
                release(kind, name)
                if kind ~= 'run' and isStored(kind, name) then touch(kind, name) end
              end
            end
            return 1
            """)

    static let offer: RedisScript = RedisScript(
        ofRuns: "agent.archive.offer",
        contract: """
            Lets the rest of maps begin, at the end of a run that has used them or else now.

            - ARGV: prefix; then for each map its name; the run's end in microseconds, or ''; the run's token if it has
              had the default retention, or ''.
            - Returns: nothing.
            """,
        prelude + """
            for at = $#arg.rest, #ARGV, 3 do
              local name, keys = ARGV[at], keysOf('map', ARGV[at])
              if ARGV[at + 1] == '' then
                if override('map', name) then touch('map', name) end
              elseif isStored('map', name) then
                call('ZADD', overrides('map'), 'NX', ARGV[at + 1], name)
                if ARGV[at + 2] ~= '' and tonumber(call('GET', keys.fence) or 0) <= tonumber(ARGV[at + 2]) then
                  for _, key in pairs(keys) do call('PERSIST', key) end
                end
              end
            end
            """)
}
