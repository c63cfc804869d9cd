import HoldfastCrypto
import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime

/// Rewrites the values of one partition under the newest key, while others work. A value that changes meanwhile stays
/// as its writer has left it.
extension RunStore {
    package func reseal(with resealer: Resealer) async throws(RunError) {
        var cursor: String = "0"
        repeat {
            let page: [RedisReply] = try await call(Self.scanScript, [RedisArgument(cursor)]).array ?? []
            cursor = page.first?.text ?? "0"
            _ = try await page.dropFirst().compactMap(\.array).concurrentMap { found throws(RunError) in
                let texts: [String] = found.map { $0.text ?? "" }
                try await reseal(RedisArgument(found[0].bytes ?? []), family: texts[1], name: texts[2], resealer)
            }
        } while cursor != "0"
        // The index copies from the journals, so it comes after them.
        try await resealHash("\(keys.prefix):hf:index") { resealer.indexEntry($1, of: $0) }
        try await resealHash("\(keys.prefix):hf:cron") { resealer.cronEntry($1) }
    }

    private func reseal(_ key: RedisArgument, family: String, name: String, _ resealer: Resealer) async throws(RunError)
    {
        switch family {
        case "journal": try await resealEntries(key, .journal, of: name, resealer)
        case "stream": try await resealEntries(key, .stream, of: name, resealer)
        case "run": try await resealHash(key) { resealer.field($0, $1, ofRun: name) }
        case "thread": try await resealHash(key) { resealer.field($0, $1, ofThread: name) }
        case "files": try await resealHash(key) { resealer.value($1, for: .file(of: name), as: .binary) }
        case "map": try await resealHash(key) { resealer.value($1, for: .value($0, ofMap: name), as: .binary) }
        default: try await resealHash(key) { $0 == "data" ? resealer.payload($1) : nil }
        }
    }

    private func resealHash(_ key: RedisArgument, _ change: (String, [UInt8]) -> [UInt8]?) async throws(RunError) {
        var cursor: String = "0"
        repeat {
            let page: [RedisReply] =
                try await send(RedisCommand("HSCAN", key, RedisArgument(cursor), "COUNT", 100)).array ?? []
            cursor = page.first?.text ?? "0"
            var changes: [RedisArgument] = []
            for (field, stored) in ArchivedItem.pairs(page.last?.array ?? []) {
                guard let old = stored.bytes, let new = change(field, old) else { continue }
                changes += [RedisArgument(field), RedisArgument(old), RedisArgument(new)]
            }
            if !changes.isEmpty { _ = try await call(Self.replaceFieldsScript, [key] + changes) }
        } while cursor != "0"
    }

    private func resealEntries(
        _ key: RedisArgument, _ part: ArchivedItem.Part, of run: String, _ resealer: Resealer
    ) async throws(RunError) {
        var changes: [RedisArgument] = []
        var from: RedisArgument = "-"
        while true {
            let page: [RedisReply] = try await send(RedisCommand("XRANGE", key, from, "+", "COUNT", 500)).array ?? []
            for entry in page {
                guard let new = resealer.data(ofEntry: entry, in: part, of: run), let fields = entry.array?.last?.array
                else { continue }
                let id: String = entry.array?.first?.text ?? ""
                changes += [RedisArgument("\(id) \(fields[fields.count - 3].text ?? "")"), RedisArgument(new)]
            }
            guard page.count == 500, let last = page.last?.array?.first?.text else { break }
            from = RedisArgument("(\(last)")
        }
        guard !changes.isEmpty else { return }
        _ = try await call(
            Self.replaceEntriesScript, [key, part == .stream ? RedisArgument(recordKey(run)) : ""] + changes)
    }

    static let scanScript: RedisScript = RedisScript(
        ofRuns: "agent.reseal.scan", parameters: "cursor",
        contract: """
            Finds keys that may have users' data.

            - ARGV: prefix; the cursor of SCAN.
            - Returns: the next cursor; then each key with its family and the name behind that.
            """,
        #"""
        local P, page = $prefix, redis.call('SCAN', $arg.cursor, 'COUNT', 200)
        local families = { journal = true, stream = true, run = true, thread = true, files = true, map = true }
        local found = { page[1] }
        for _, key in ipairs(page[2]) do
          local rest = string.sub(key, 1, #P) == P and string.sub(key, #P + 1) or ''
          local family, name = string.match(rest, '^:hf:(%a+):(.*)$')
          if families[family or ''] then
            found[#found + 1] = { key, family, name }
          elseif string.match(rest, '^:job:[^:]*$') then
            local data = redis.pcall('HGET', key, 'data')
            local isOwn = type(data) == 'string' and string.match(data, '^%["holdfast%.([%a.]+)"')
            if isOwn == 'webhook.event' or isOwn == 'agent.start' then found[#found + 1] = { key, 'job', '' } end
          end
        end
        return found
        """#)

    static let replaceFieldsScript: RedisScript = RedisScript(
        ofRuns: "agent.reseal.fields", parameters: "hash",
        contract: """
            Replaces values of a hash.

            - ARGV: prefix; the hash; then for each value its field, what the caller has read, and what replaces that.
            - Returns: nothing.
            Atomic: a value that was changed or deleted since stays so.
            """,
        """
        for at = $#arg.rest, #ARGV, 3 do
          if redis.call('HGET', $arg.hash, ARGV[at]) == ARGV[at + 1] then
            redis.call('HSET', $arg.hash, ARGV[at], ARGV[at + 2])
          end
        end
        """)

    static let replaceEntriesScript: RedisScript = RedisScript(
        ofRuns: "agent.reseal.entries", parameters: "key record",
        contract: """
            Replaces the data of entries. Redis cannot change an entry, so this writes the whole key anew.

            - ARGV: prefix; the journal or stream; for a stream the record of its run, else ''; then for each entry its
              id with its last value but one, which tell it from an entry of a later run, and its new data.
            - Returns: nothing.
            Atomic: readers and writers see all entries, under the same ids.
            """,
        """
        local call, key, changes, growth = redis.call, $arg.key, {}, 0
        for at = $#arg.rest, #ARGV, 2 do changes[ARGV[at]] = ARGV[at + 1] end
        local entries, life = call('XRANGE', key, '-', '+'), call('PTTL', key)
        -- A full store refuses only the first write of a script, so that must come before the deletion.
        call('SET', $prefix .. $runTail.resealing, '')
        call('DEL', $prefix .. $runTail.resealing, key)
        for _, entry in ipairs(entries) do
          local fields = entry[2]
          local data = changes[entry[1] .. ' ' .. fields[#fields - 2]] or fields[#fields]
          growth, fields[#fields] = growth + #data - #fields[#fields], data
          call('XADD', key, entry[1], unpack(fields))
        end
        if life >= 0 then call('PEXPIRE', key, life + 1) end
        local counts = $arg.record ~= '' and call('HGET', $arg.record, 'streamed') or ''
        local last, bytes, rest = string.match(counts, '(%d+) (%d+) (.*)')
        if last then call('HSET', $arg.record, 'streamed', string.format('%s %d %s', last, bytes + growth, rest)) end
        """)
}
