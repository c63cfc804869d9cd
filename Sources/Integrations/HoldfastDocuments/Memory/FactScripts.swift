import HoldfastAgents
import HoldfastRedis

/// The scripts of the facts in the store. All keys begin with `P:hf:facts:`, where `P` is RQ's prefix:
///
/// | key | content |
/// |---|---|
/// | `revision` | the last revision that a fact has got |
/// | `namespaces` | the namespaces that have facts |
/// | `texts:NAMESPACE` | for each name its record: revision, time of the write, expiry or 0, and text, with spaces |
/// | `names:NAMESPACE` | the names, in their order |
/// | `stems:NAMESPACE`, `words:NAMESPACE` | the stems of each fact; `STEM NAME` in their order, which is the index |
/// | `vectors:NAMESPACE` | for each name the digest of the embedding model, and the vector |
/// | `claims:NAMESPACE`, `owner:KEY` | `NAME␀KEY` for each owner of a fact; `NAMESPACE␀NAME` for each fact of one |
/// | `expiry` | `NAMESPACE␀NAME` of the facts that expire, by that time |
/// | `once:DIGEST` | the content and the revision of the write with a key |
/// | `copied` | the digests of the facts, and of the states of files, that were copied from libraries |
///
/// Every script has the key `revision` as its KEYS, and its ARGV begin with the keys' prefix, the namespace and the
/// caller's time. Times are in microseconds.
enum FactScripts {
    /// - `live(name)`: the record of a fact that has not expired, and its revision.
    /// - `store(…)`: writes a fact. `claim(name, owners)`: records its owners. `drop(namespace, name)`: deletes it.
    /// - `dropExpired()`: deletes some facts that have expired, and returns whether there may be more.
    private static let prelude: String = #"""
        local call, F, N, now = redis.call, ARGV[1], ARGV[2], tonumber(ARGV[3])
        local function live(name)
          local record = call('HGET', F .. 'texts:' .. N, name)
          if not record then return false end
          local revision, expires = string.match(record, '^(%d+) %S+ (%d+) ')
          if expires ~= '0' and tonumber(expires) <= now then return false end
          return record, revision
        end
        local function unindex(namespace, name)
          for stem in string.gmatch(call('HGET', F .. 'stems:' .. namespace, name) or '', '[^ ]+') do
            call('ZREM', F .. 'words:' .. namespace, stem .. ' ' .. name)
          end
          call('HDEL', F .. 'vectors:' .. namespace, name)
          call('ZREM', F .. 'expiry', namespace .. '\0' .. name)
        end
        local function drop(namespace, name)
          unindex(namespace, name)
          local claims = F .. 'claims:' .. namespace
          for _, claim in ipairs(call('ZRANGEBYLEX', claims, '[' .. name .. '\0', '(' .. name .. '\1')) do
            call('SREM', F .. 'owner:' .. string.sub(claim, #name + 2), namespace .. '\0' .. name)
            call('ZREM', claims, claim)
          end
          call('HDEL', F .. 'stems:' .. namespace, name)
          call('ZREM', F .. 'names:' .. namespace, name)
          local count = call('HDEL', F .. 'texts:' .. namespace, name)
          if call('EXISTS', F .. 'texts:' .. namespace) == 0 then call('SREM', F .. 'namespaces', namespace) end
          return count
        end
        local function split(member)
          local at = string.find(member, '\0', 1, true)
          return string.sub(member, 1, at - 1), string.sub(member, at + 1)
        end
        local function dropExpired()
          local due = call('ZRANGEBYSCORE', F .. 'expiry', '-inf', ARGV[3], 'LIMIT', 0, 64)
          for _, member in ipairs(due) do drop(split(member)) end
          return #due == 64
        end
        local function claim(name, owners)
          for owner in string.gmatch(owners, '[^ ]+') do
            call('ZADD', F .. 'claims:' .. N, 0, name .. '\0' .. owner)
            call('SADD', F .. 'owner:' .. owner, N .. '\0' .. name)
          end
        end
        local function store(name, text, stems, revision, written, expires)
          unindex(N, name)
          call('HSET', F .. 'texts:' .. N, name, revision .. ' ' .. written .. ' ' .. expires .. ' ' .. text)
          call('HSET', F .. 'stems:' .. N, name, stems)
          call('ZADD', F .. 'names:' .. N, 0, name)
          for stem in string.gmatch(stems, '[^ ]+') do call('ZADD', F .. 'words:' .. N, 0, stem .. ' ' .. name) end
          if expires ~= '0' then call('ZADD', F .. 'expiry', expires, N .. '\0' .. name) end
          call('SADD', F .. 'namespaces', N)
        end

        """#

    /// Begins the scripts that store texts or vectors, and takes their last argument.
    private static let keyGuard: String = StoreCipher.guardLua(key: "string.sub(ARGV[1], 1, -7) .. 'encryption'")

    /// Replaces the stored form of facts, and deletes their vectors.
    ///
    /// - KEYS, ARGV: as above; then for each fact its name, its revision, its text and its stems.
    /// - Returns: nothing.
    /// Atomic: a fact that was corrected or forgotten meanwhile stays so.
    static let reseal: RedisScript = RedisScript(
        name: "facts.reseal",
        prelude + """
            for at = 4, #ARGV, 4 do
              local record = call('HGET', F .. 'texts:' .. N, ARGV[at]) or ''
              local revision, written, expires = string.match(record, '^(%d+) (%S+) (%d+) ')
              if revision == ARGV[at + 1] then
                store(ARGV[at], ARGV[at + 2], ARGV[at + 3], revision, written, expires)
              end
            end
            """)

    /// Reads facts.
    ///
    /// - KEYS, ARGV: as above; then names.
    /// - Returns: the name and the record of each fact that is there.
    static let get: RedisScript = RedisScript(
        name: "facts.get",
        prelude + """
            local found = {}
            for at = 4, #ARGV do
              local record = live(ARGV[at])
              if record then found[#found + 1] = { ARGV[at], record } end
            end
            return found
            """)

    /// Writes a fact.
    ///
    /// - KEYS, ARGV: as above; name; text; its stems; the revision that it replaces, or ''; its expiry, or 0; the keys
    ///   of its owners; the digest of the write's key, or ''; the digest of its content; the ms to remember the key.
    /// - Returns: `{'ok', revision}`, also for a repeat; `{'changed', record or nothing}`; `{'reused'}` the key belongs
    ///   to another write.
    /// Atomic: only one of two writes that know the same revision succeeds, and no fact is ever without its owners.
    static let put: RedisScript = RedisScript(
        name: "facts.put",
        keyGuard + prelude + """
            local name, once = ARGV[4], ARGV[10] ~= '' and F .. 'once:' .. ARGV[10]
            local earlier = once and call('GET', once)
            if earlier then
              local digest, revision = string.match(earlier, '^(%x+) (%d+)$')
              return digest == ARGV[11] and { 'ok', revision } or { 'reused' }
            end
            local record, known = live(name)
            if (known or '') ~= ARGV[7] then return { 'changed', record or nil } end
            -- A store that is full refuses only the first write of a script, so this one comes before the deletions.
            local revision = string.format('%d', call('INCR', KEYS[1]))
            dropExpired()
            store(name, ARGV[5], ARGV[6], revision, ARGV[3], ARGV[8])
            claim(name, ARGV[9])
            if once then call('SET', once, ARGV[11] .. ' ' .. revision, 'PX', ARGV[12]) end
            return { 'ok', revision }
            """
    ).durable

    /// Deletes a fact.
    ///
    /// - KEYS, ARGV: as above; name; the revision that the caller knows, or ''.
    /// - Returns: `{'ok'}`; `{'none'}`; `{'changed', record}`.
    /// Atomic: a correction that the caller has not seen is not deleted.
    static let delete: RedisScript = RedisScript(
        name: "facts.delete",
        prelude + """
            local record, revision = live(ARGV[4])
            if not record then return { 'none' } end
            if ARGV[5] ~= '' and ARGV[5] ~= revision then return { 'changed', record } end
            drop(N, ARGV[4])
            return { 'ok' }
            """)

    /// Reads facts in the order of their names.
    ///
    /// - KEYS, ARGV: as above; the name before the first one; how many names to look at; the digest of an embedding
    ///   model, or ''.
    /// - Returns: `{name}` for a fact that has expired; `{name, '', vector}` if it has a vector of this model; else
    ///   `{name, record}`.
    static let page: RedisScript = RedisScript(
        name: "facts.page",
        prelude + """
            local page, model = {}, ARGV[6]
            for at, name in ipairs(call('ZRANGEBYLEX', F .. 'names:' .. N, '(' .. ARGV[4], '+', 'LIMIT', 0, ARGV[5])) do
              local record = live(name)
              local vector = record and model ~= '' and call('HGET', F .. 'vectors:' .. N, name)
              if vector and string.sub(vector, 1, #model) == model then
                page[at] = { name, '', string.sub(vector, #model + 1) }
              else
                page[at] = { name, record or nil }
              end
            end
            return page
            """)

    /// Stores the vectors of facts that have not changed since they were read.
    ///
    /// - KEYS, ARGV: as above; then for each fact its name, its revision, and the model's digest with the vector.
    /// - Returns: nothing.
    /// Atomic: a fact never has the vector of an earlier text.
    static let addVectors: RedisScript = RedisScript(
        name: "facts.vectors",
        keyGuard + prelude + """
            for at = 4, #ARGV, 3 do
              local _, revision = live(ARGV[at])
              if revision == ARGV[at + 1] then call('HSET', F .. 'vectors:' .. N, ARGV[at], ARGV[at + 2]) end
            end
            """)

    /// Finds the facts that have the most and the rarest of some stems.
    ///
    /// It reads at most 1000 facts for each stem, the rarest stem first. For a more frequent stem it also checks the
    /// first 1000 facts that rarer ones have found.
    ///
    /// - KEYS, ARGV: as above; the most facts; then the stems.
    /// - Returns: the number of facts in the namespace; the number with each stem; the name and the record of the best.
    static let search: RedisScript = RedisScript(
        name: "facts.search",
        prelude + """
            local words, total = F .. 'words:' .. N, call('HLEN', F .. 'texts:' .. N)
            local counts, order, scores, names, found = {}, {}, {}, {}, {}
            for at = 1, #ARGV - 4 do
              counts[at] = call('ZLEXCOUNT', words, '[' .. ARGV[at + 4] .. ' ', '(' .. ARGV[at + 4] .. '!')
              order[at] = at
            end
            table.sort(order, function(one, other) return counts[one] < counts[other] end)
            for _, at in ipairs(order) do
              local stem, having = ARGV[at + 4], {}
              local weight = math.log(1 + (total - counts[at] + 0.5) / (counts[at] + 0.5))
              for place = 1, counts[at] > 1000 and math.min(#names, 1000) or 0 do
                if call('ZSCORE', words, stem .. ' ' .. names[place]) then having[names[place]] = true end
              end
              local members = call('ZRANGEBYLEX', words, '[' .. stem .. ' ', '(' .. stem .. '!', 'LIMIT', 0, 1000)
              for _, member in ipairs(members) do having[string.sub(member, #stem + 2)] = true end
              for name in pairs(having) do
                if not scores[name] then names[#names + 1] = name end
                scores[name] = (scores[name] or 0) + weight
              end
            end
            table.sort(names, function(one, other)
              return scores[one] > scores[other] or scores[one] == scores[other] and one < other
            end)
            for _, name in ipairs(names) do
              if #found == tonumber(ARGV[4]) then break end
              local record = live(name)
              if record then found[#found + 1] = { name, record } end
            end
            return { total, counts, found }
            """)

    /// Lists the namespaces that have facts.
    ///
    /// - KEYS, ARGV: as above.
    /// - Returns: their names, or 0 if expired facts are left and the script must run again.
    static let namespaces: RedisScript = RedisScript(
        name: "facts.namespaces",
        prelude + """
            return dropExpired() and 0 or call('SMEMBERS', F .. 'namespaces')
            """)

    /// Deletes up to 100 facts of an owner or of a namespace.
    ///
    /// - KEYS, ARGV: as above; the key of the owner, or '' for all facts of the namespace.
    /// - Returns: the namespace and the name of each deleted fact.
    static let erase: RedisScript = RedisScript(
        name: "facts.erase",
        prelude + """
            local erased = {}
            if ARGV[4] == '' then
              for at, name in ipairs(call('ZRANGE', F .. 'names:' .. N, 0, 99)) do erased[at] = { N, name } end
            else
              for at, one in ipairs(call('SPOP', F .. 'owner:' .. ARGV[4], 100)) do erased[at] = { split(one) } end
            end
            for _, fact in ipairs(erased) do drop(fact[1], fact[2]) end
            return erased
            """)

    /// Copies a fact from the file of a library, unless that has happened before. If the store has another text under
    /// its name, both stay, and the copy gets its second name.
    ///
    /// - KEYS, ARGV: as above; digest of the fact; name; second name; text; its stems; revision; time of the write;
    ///   expiry, or 0; the keys of its owners; the revision of the store's fact if that has the same text, or ''.
    /// - Returns: 1 if it was copied now, else 0.
    /// Atomic: a fact that was corrected or forgotten in the store does not come back.
    static let copy: RedisScript = RedisScript(
        name: "facts.copy",
        keyGuard + prelude + """
            if call('SADD', F .. 'copied', ARGV[4]) == 0 then return 0 end
            if tonumber(call('GET', KEYS[1]) or 0) < tonumber(ARGV[9]) then call('SET', KEYS[1], ARGV[9]) end
            local name = ARGV[5]
            local record, revision = live(name)
            local isSame = revision == ARGV[13]
            if not isSame then
              if record then name = ARGV[6] end
              store(name, ARGV[7], ARGV[8], ARGV[9], ARGV[10], ARGV[11])
            end
            claim(name, ARGV[12])
            return isSame and 0 or 1
            """)
}
