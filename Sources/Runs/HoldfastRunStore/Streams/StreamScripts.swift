import HoldfastRedis
import HoldfastValues

/// The scripts of runs' streams. A stream is the key `P:hf:stream:ID`, and these fields of the run's hash:
///
/// | field | content |
/// |---|---|
/// | `streams` | the ``EmitLedger``; it also makes the key expire with the run |
/// | `streamed` | the last entry's number, the stream's bytes, and the last batch with its writer |
/// | `part:NAME` | the parts that have output, among NAME and NAME/… |
enum StreamScripts {
    /// An entry counts for so many bytes beside its data.
    static let overhead: Int = 16
    /// The most entries of a stream in one reply.
    static let page: Int = 500

    static let append: RedisScript = RedisScript(
        ofRuns: "agent.stream.append",
        contract: """
            Appends to the streams of many runs, and publishes the new entries.

            - ARGV: for each run: prefix; id; queue, job and execution of the activation; the writer; the number of its
              batch, from 1; the stream's limit in bytes; the new ledger or ''; the number of operations; and for each
              of those its kind and its value: `add` data, `clear` output that is not encrypted, `open` part, `void`
              part, or `signal` message. An encrypted store makes a gap of clear output.
            - Returns: for each run `ok`, also if the batch was written before, or `lost` if its writer no longer has
              it.
            Atomic: only the run's current worker writes, and each batch is written once.
            """,
        RunField.lua + """
            local call = redis.call
            local time = call('TIME')
            local micros = string.format('%d%06d', time[1], time[2])
            local publish = $isCluster and 'SPUBLISH' or 'PUBLISH'
            local over = { completed = true, stopped = true, failed = true, cancelled = true }
            local function surplus(stream, bytes, limit, last)
              local first = 0
              while bytes > limit and first < last do
                local page = call('XRANGE', stream, first, '+', 'COUNT', 100)
                if not page[1] then return first, 0 end
                for _, entry in ipairs(page) do
                  first = tonumber(string.match(entry[1], '^%d+'))
                  if bytes <= limit or first == last then break end
                  bytes, first = bytes - #entry[2][4] - \(overhead), first + 1
                end
              end
              return first, bytes
            end
            local function append(at)
              local P, id, queue, job, execution, writer, batch, limit, ledger, count = unpack(ARGV, at, at + 9)
              local hash, stream = $runKey.run(id), $runKey.stream(id)
              local channel = $runKey.watch(id)
              local known = record(hash, 'job', 'status', 'entries', 'streamed', 'streams')
              \(RunScripts.ownerGuard)
              -- After the end of the run, nothing would let a new key expire.
              if over[known.status] then return { 'lost' } end
              local last, bytes, done, author = string.match(known.streamed or '0 0 0 -', '(%d+) (%d+) (%d+) (.*)')
              last, bytes, done = tonumber(last), tonumber(bytes), author == writer and tonumber(done) or 0
              if done >= tonumber(batch) then return { 'ok' } end
              local lines = {}
              local function add(data)
                local first = 0
                bytes = bytes + #data + \(overhead)
                -- Trimming a little more leaves the next entries nothing to do. An ACL need not allow XTRIM.
                if bytes > tonumber(limit) then first, bytes = surplus(stream, bytes, limit * 0.95, last) end
                last = last + 1
                local number = string.format('%d', last)
                call('XADD', stream, 'MINID', first, number .. '-' .. micros, 'journal', known.entries, 'data', data)
                lines[#lines + 1] = number .. ' ' .. micros .. ' ' .. known.entries .. ' ' .. data
              end
              local function mark(part, isVoid)
                local field = 'part:' .. string.match(part, '^[^/]*')
                local stored = call('HGET', hash, field)
                local kept = {}
                for _, one in ipairs(stored and cjson.decode(stored) or {}) do
                  if isVoid and (one == part or string.sub(one, 1, #part + 1) == part .. '/') then
                    add(cjson.encode({ 'v', one }))
                  elseif one ~= part then
                    kept[#kept + 1] = one
                  end
                end
                if not isVoid then kept[#kept + 1] = part end
                if kept[1] then call('HSET', hash, field, cjson.encode(kept)) end
                if stored and not kept[1] then call('HDEL', hash, field) end
              end
              if done + 1 < tonumber(batch) then add('["g"]') end
              local signal, isEncrypted
              for place = at + 10, at + 9 + 2 * count, 2 do
                local kind, value = ARGV[place], ARGV[place + 1]
                if kind == 'clear' then
                  isEncrypted = isEncrypted or call('EXISTS', $runKey.encryption)
                  kind, value = 'add', isEncrypted == 1 and '["g"]' or value
                end
                if kind == 'add' then add(value) elseif kind == 'signal' then signal = value else
                  mark(value, kind == 'void')
                end
              end
              call('HSET', hash, 'streamed', string.format('%d %d %s %s', last, bytes, batch, writer),
                'streams', ledger ~= '' and ledger or known.streams or '0')
              -- A user without the channel is refused, and that must not end the script.
              if lines[1] then redis.pcall(publish, channel, '\\30\\30' .. table.concat(lines, '\\n')) end
              if signal then redis.pcall(publish, channel, signal) end
              return { 'ok' }
            end
            local replies, at = {}, 1
            while at < #ARGV do
              replies[#replies + 1] = append(at)[1]
              at = at + 10 + 2 * ARGV[at + 9]
            end
            return replies
            """)

    static let read: RedisScript = RedisScript(
        ofRuns: "agent.stream.read", parameters: "id number time entry entryTime scanned",
        contract: """
            Reads a page of a run's stream, and the entries of its journal that the stream shows.

            - ARGV: prefix; id; the four numbers of a `StreamCursor`; the last entry of the journal that was scanned.
            - Returns: `{'none'}` there is no such run; `{'lost'}` the store lacks what the cursor names; or the run's
              status, the journal's length, its last scanned entry, its entries, and the stream's entries as lines.
            Atomic: a reader that sees the end has seen all that came before it.
            """,
        RunField.lua + """
            local call, P, id = redis.call, $prefix, $arg.id
            local stream, journal = $runKey.stream(id), $runKey.journal(id)
            local known = record($runKey.run(id), 'status', 'entries')
            if not known.status then return { 'none' } end
            local length, scanned = tonumber(known.entries), tonumber($arg.scanned)
            if $arg.entry ~= '0' then
              local seen = call('XRANGE', journal, $arg.entry, $arg.entry)[1]
              -- The fields of an entry are kind, at and data.
              if not seen or seen[2][4] ~= $arg.entryTime then return { 'lost' } end
            end
            local found = call('XRANGE', stream, $arg.number, '+', 'COUNT', \(page + 1))
            if $arg.number ~= '0' and not found[1] then return { 'lost' } end
            local lines = {}
            for _, entry in ipairs(found) do
              local number, time = string.match(entry[1], '(%d+)-(%d+)')
              if number ~= $arg.number then
                lines[#lines + 1] = number .. ' ' .. time .. ' ' .. entry[2][2] .. ' ' .. entry[2][4]
              elseif time ~= $arg.time then
                return { 'lost' }
              end
            end
            local shown = {}
            if scanned > length then scanned = tonumber($arg.entry) end
            if scanned < length then
              local last = math.min(length, scanned + 32)
              for _, entry in ipairs(call('XRANGE', journal, scanned + 1, last)) do
                local kind = entry[2][2]
                if kind == 'asked' or kind == 'decided' or kind == 'finished' then shown[#shown + 1] = entry end
              end
              scanned = last
            end
            return { known.status, length, scanned, shown, table.concat(lines, '\\n') }
            """)
}
