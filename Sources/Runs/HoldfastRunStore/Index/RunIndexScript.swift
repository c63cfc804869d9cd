import HoldfastJobs
package import HoldfastRedis
import HoldfastValues

/// The index by which runs are found and counted.
///
/// The scripts that change a run do not write it. It follows the sets `P:hf:runs:STATUS`, which are sorted by the time
/// of the last change, from where it stopped before. So a short run is indexed once, and not for each of its statuses.
/// Readers bring it up to date, and so does each process that has changed many runs.
///
/// | key | content |
/// |---|---|
/// | `P:hf:index` | a hash with an entry in JSON for each run: its terms, and what was counted of it |
/// | `P:hf:index:marks` | for each status, the time up to which its set was read |
/// | `P:hf:index:STATUS:TERM` | the runs with a status and a term, by the time of their last change |
/// | `P:hf:index:counts` | the number of runs, by `STATUS:AGENT` |
/// | `P:hf:index:failures` | the keys of the reasons of failed runs, by the time of the last one |
/// | `P:hf:usage`, `P:hf:usage:DAY` | tokens, cost and ended runs by `WHAT:AGENT`: in all, and of a day in UTC |
///
/// The terms are `all`, `agent:NAME`, `thread:NAME`, `parent:ID`, `by:NAME`, `label:NAME=VALUE`, `value:VALUE`,
/// `context:NAME=VALUE`, `call:KEY` for the call that has started a run without a parent, `failure:KEY`, and `effect:`
/// before each of the ``EffectTerms``.
package enum RunIndexScript {
    static let keptDays: Int = 400

    package static let update: RedisScript = RedisScript(
        ofRuns: "agent.index",
        contract: """
            Brings the index up to date, a bounded part at a time.

            - ARGV: prefix; then the ids of the runs to look at, or none for those that have changed.
            - Returns: 1 if more runs have changed, else 0.
            Atomic: the tokens of a run are counted once, however many readers update the index.
            """,
        Lua.prelude.source + RunField.lua + entries + RunRetention.listLua + """
            if #ARGV > 1 then
              for at = $#arg.rest, #ARGV do sync(ARGV[at]) end
              return 0
            end
            local more = unlistExpired(100) and 1 or 0
            local gone = call('SPOP', index .. ':gone', 100)
            for _, id in ipairs(gone) do sync(id) end
            if #gone == 100 then more = 1 end
            local used = {}
            for _, status in ipairs({ \(RunStatus.allCases.map { "'\($0.rawValue)'" }.joined(separator: ", ")) }) do
              if call('EXISTS', $runKey.runs(status), index .. ':' .. status .. ':all') > 0 then
                used[#used + 1] = status
              end
            end
            for _, status in ipairs(used) do
              local source, all = $runKey.runs(status), index .. ':' .. status .. ':all'
              local mark = call('HGET', index .. ':marks', status) or '-inf'
              local page = call('ZRANGEBYSCORE', source, mark, '+inf', 'WITHSCORES', 'LIMIT', 0, 100)
              local last, full = nil, #page == 200
              for at = 2, #page, 2 do
                if page[at] ~= last then
                  if read > 4194304 then full = true break end
                  -- All runs of one millisecond together, so that the mark can lie between two.
                  last = page[at]
                  for _, id in ipairs(call('ZRANGEBYSCORE', source, last, last)) do
                    if sync(id) ~= status then call('ZREM', source, id) end
                  end
                end
              end
              if last then
                local isPast = full or tonumber(last) < math.floor(NOW * 1000) - 1
                call('HSET', index .. ':marks', status, (isPast and '(' or '') .. last)
              end
              -- The runs that have expired, or were deleted as too many, are the oldest.
              for count = 1, 100 do
                local id = call('ZRANGE', all, 0, 0)[1]
                if not id or sync(id) == status then break end
                call('ZREM', all, id)
                full = full or count == 100
              end
              -- A run lies before the mark if the store's clock was set back. Then everything is read again.
              if not full and call('ZCARD', source) > call('ZCARD', all) then
                call('HDEL', index .. ':marks', status)
                full = true
              end
              if over[status] and unlistAged(status, \(AgentRuns.usualRetention.wholeSeconds)) then more = 1 end
              if full then more = 1 end
            end
            return call('EXISTS', $runKey.indexGone) == 1 and 1 or more
            """)

    /// `sync(id)` makes the index agree with a run's record, and returns the run's status, or false if it is gone.
    /// `read` counts the bytes that were read from journals.
    package static let entries: String = """
        local index, read = $runKey.index, 0
        local over = { completed = true, stopped = true, failed = true, cancelled = true }
        local function object(text)
          local ok, value = pcall(cjson.decode, text)
          return ok and type(value) == 'table' and value or {}
        end
        local function only(kind, value) return type(value) == kind and value or nil end
        local function event(command, id, from, to)
          local found = call(command, $runKey.journal(id), from, to, 'COUNT', 1)[1]
          local data = found and found[2][6] or ''
          read = read + #data
          return object(data)
        end
        local function describe(id, fields)
          local request = event('XRANGE', id, '-', '+')
          local entry = { created = fields.created, agent = fields.agent, labels = {}, counted = {},
            terms = { 'all', 'agent:' .. fields.agent }, by = only('string', request.startedBy),
            task = string.sub(only('string', request.input) or '', 1, 500),
            sealedTask = only('string', request.preview) }
          local function term(kind, name)
            if name and name ~= '' then entry.terms[#entry.terms + 1] = kind .. ':' .. name end
          end
          term('thread', fields.thread)
          term('parent', fields.parent)
          term('by', entry.by)
          if fields.parent == '' then term('call', only('string', (only('table', request.startedIn) or {}).call)) end
          for name, value in pairs(only('table', request.labels) or {}) do
            entry.labels[name] = tostring(value)
            term('label', name .. '=' .. tostring(value))
            term('value', tostring(value))
          end
          for name, value in pairs(only('table', request.context) or {}) do
            term('context', name .. '=' .. tostring(value))
          end
          local file = only('table', request.settings) and only('table', request.settings.agent_file)
          entry.price = file and only('table', file.price)
          return entry
        end
        local function place(id, entry, isAdded)
          local function change(term)
            local key = index .. ':' .. entry.status .. ':' .. term
            if isAdded then call('ZADD', key, entry.updated, id) else call('ZREM', key, id) end
          end
          for _, term in ipairs(entry.terms) do change(term) end
          local count = entry.status .. ':' .. entry.agent
          if call('HINCRBY', index .. ':counts', count, isAdded and 1 or -1) <= 0 then
            call('HDEL', index .. ':counts', count)
          end
          if not entry.failure then return end
          local term = 'failure:' .. entry.failure
          change(term)
          if isAdded then
            call('ZADD', index .. ':failures', entry.updated, entry.failure)
          elseif call('EXISTS', index .. ':failed:' .. term, index .. ':stopped:' .. term) == 0 then
            call('ZREM', index .. ':failures', entry.failure)
          end
        end
        local function add(entry, what, amount)
          if amount <= 0 then return end
          local day, name = math.floor(tonumber(entry.updated) / 86400000), what .. ':' .. entry.agent
          for _, key in ipairs({ $runKey.usage, $runKey.usage(int(day)) }) do
            -- Clients may be able to choose the names of agents.
            if call('HLEN', key) < 10000 or call('HEXISTS', key, name) == 1 then
              call('HINCRBYFLOAT', key, name, string.format('%.12g', amount))
            end
          end
          call('EXPIREAT', $runKey.usage(int(day)), int((day + \(keptDays)) * 86400))
        end
        local function account(entry, summary)
          local used, price, now = only('table', summary.used) or {}, entry.price or {}, {}
          -- The tokens of children count for their own agents.
          local others = only('table', summary.delegated) or {}
          for _, what in ipairs({ 'input', 'output' }) do
            now[what] = (tonumber(summary[what]) or 0) - (tonumber(others[what]) or 0)
          end
          now.cost = tonumber(used.cost)
            or (now.input * (tonumber(price.input) or 0) + now.output * (tonumber(price.output) or 0)) / 1000000
          for what, amount in pairs(now) do
            add(entry, what, amount - (entry.counted[what] or 0))
            entry.counted[what] = math.max(amount, entry.counted[what] or 0)
          end
          if over[entry.status] then add(entry, entry.status, 1) end
          if entry.refused then add(entry, 'refused', 1) end
        end
        local function sync(id)
          local known = record($runKey.run(id), 'status', 'updated', 'created', 'agent', 'thread',
            'parent', 'summary')
          local status, stored = known.status, call('HGET', index, id)
          local entry = stored and cjson.decode(stored)
          if entry then
            local isSame = entry.status == status and entry.updated == known.updated and entry.created == known.created
            if isSame then return status end
            place(id, entry, false)
            if entry.status ~= status then call('ZREM', $runKey.runs(entry.status), id) end
          end
          if not status then
            if entry then call('HDEL', index, id) end
            return false
          end
          -- The id of a run that has expired can be used again.
          if not entry or entry.created ~= known.created then entry = describe(id, known) end
          entry.status, entry.updated, entry.reason, entry.failure, entry.place = status, known.updated, nil, nil, nil
          entry.sealedFailure, entry.refused = nil, nil
          if status == 'failed' or status == 'stopped' then
            local last = event('XREVRANGE', id, '+', '-')
            local raised = only('table', last.raised) or {}
            entry.reason = string.sub(only('string', last.reason) or '', 1, 500)
            entry.place = only('string', (only('table', raised.places) or {})[1])
            -- Words with digits are ids, counts and times, which differ within one outage.
            local words = string.gsub(entry.reason, '%w+', function(word) return string.find(word, '%d') and '#' end)
            if entry.place then words = tostring(raised.name) .. ' ' .. entry.place end
            -- The writer of an encrypted entry has computed these.
            entry.failure = last.sealed and only('string', last.failure) or string.sub(redis.sha1hex(words), 1, 16)
            entry.sealedFailure = only('string', last.preview)
            -- A refusal is the right end of its run, so it joins no group of failures.
            if last.decided == true then entry.refused, entry.failure = true, nil end
          end
          local summary, terms = object(known.summary or ''), {}
          for _, term in ipairs(entry.terms) do
            if string.sub(term, 1, 7) ~= 'effect:' then terms[#terms + 1] = term end
          end
          for _, term in ipairs(only('table', summary.effects) or {}) do terms[#terms + 1] = 'effect:' .. term end
          entry.terms = terms
          place(id, entry, true)
          account(entry, summary)
          call('HSET', index, id, cjson.encode(entry))
          return status
        end

        """
}
