import HoldfastCrypto
import HoldfastRedis

/// Looks up the reads that a run has from other runs.
extension RunStore {
    /// A thread's hash has a field for each name that its runs have read: this, and the key of the ``ReadSet``.
    static let readField: String = "read:"
    /// A thread keeps the reads of at least so many names. It forgets those that were used longest ago.
    static let mostNamesOfThread: Int = 1000
    /// Has the ``fingerprint(of:)`` of each key that a thread has forgotten, or a star once they are too many.
    private static let forgottenField: String = "forgotten-reads"
    private static let mostForgotten: Int = 30_000

    /// Lua: keeps the hash of the thread `name` within its bound. It looks at all fields only now and then.
    static let boundReads: String = """
        if name ~= '' and call('HLEN', thread(name)) > \(mostNamesOfThread * 5 / 4) then
          local fields, found = call('HGETALL', thread(name)), {}
          for place = 1, #fields, 2 do
            if string.sub(fields[place], 1, \(readField.utf8.count)) == '\(readField)' then
              found[#found + 1] = { fields[place], tonumber(cjson.decode(fields[place + 1]).at) or 0 }
            end
          end
          table.sort(found, function(one, other) return one[2] > other[2] end)
          local forgotten = { call('HGET', thread(name), '\(forgottenField)') or '' }
          for place = \(mostNamesOfThread + 1), #found do
            local old, hash = found[place][1], 0
            for byte = \(readField.utf8.count + 1), #old do
              hash = (hash * 65599 + string.byte(old, byte)) % 2147483647
            end
            forgotten[#forgotten + 1] = string.format('%d,', hash)
            call('HDEL', thread(name), old)
          end
          local all = table.concat(forgotten)
          local isFull = forgotten[1] == '*' or #all > \(mostForgotten * 11)
          call('HSET', thread(name), '\(forgottenField)', isFull and '*' or all)
        end
        """

    /// As ``boundReads`` computes it.
    private static func fingerprint(of key: String) -> String {
        String(key.utf8.reduce(0) { ($0 * 65_599 + Int($1)) % 2_147_483_647 })
    }

    /// The reads under these keys that the earlier runs of a thread have left. One that it has forgotten is lost.
    package func reads(_ keys: [String], ofThread thread: String?) async throws(RunError) -> ReadSet.Reads {
        guard let thread, !keys.isEmpty else { return [:] }
        let fields: [RedisArgument] = (keys.map { Self.readField + $0 } + [Self.forgottenField]).map {
            RedisArgument($0)
        }
        let reply: RedisReply = try await send(
            RedisCommand("HMGET", arguments: [RedisArgument(key(.thread, thread))] + fields))
        var found: ReadSet.Reads = [:]
        let forgotten: String = "," + (reply.array?.last?.text ?? "")
        for (key, stored) in zip(keys, reply.array ?? []) {
            if var bytes = stored.bytes {
                if let sealed = Sealer.sealedPart(of: bytes) {
                    bytes = try cipher.open(sealed, for: .read(key), as: .text)
                }
                let text: String = String(decoding: bytes, as: UTF8.self)
                found[key] = [NameRead](text: text).map { $0.inherited(from: .thread) }
            } else if forgotten == ",*" || forgotten.contains(",\(Self.fingerprint(of: key)),") {
                found[key] = [Self.lostRead(of: key)]
            }
        }
        return found
    }

    private static func lostRead(of key: String) -> NameRead {
        (key == ReadSet.tagKey ? .forgotten(isByModel: true) : NameRead(.null)).inherited(from: .thread)
    }

    /// The reads of these names that a run has from its thread, or from the runs above it, and that `known` lacks.
    package func inheritedReads(
        of names: [String], beside known: ReadSet, for request: RunRequest, run: String
    ) async throws(RunError) -> ReadSet.Reads {
        let keys: Set<String> = Set(names.flatMap(known.keysToInherit(for:)))
        var found: ReadSet.Reads = try await reads(keys.sorted(), ofThread: request.thread)
        // Only a call of the parent passes on what the parent has read.
        guard let parent = request.parent, request.inherited != nil, !keys.isEmpty else { return found }
        let entries: [RunEntry] = try await entries(of: parent)
        guard case .created(let above)? = entries.first?.event else { return found }
        let table: CallTable = CallTable(entries)
        let call: Int? = table.openIndexes.first { index in
            let place = table.keyPlace(of: index)
            return ToolContext(runID: parent, step: place.step, index: place.index).childID == request.link?.first
                ?? run
        }
        let author: Author = call.map { table.author(of: $0) } ?? .root
        let answer: String = call.map { table.answer(of: $0, nil) } ?? "\(table.steps.count)"
        var passed: ReadSet = (call.map { table.basis(of: $0, for: names) } ?? table.reads).restricted(
            to: names, author)
        let unread: [String] = names.filter {
            $0 == ReadSet.tagKey || passed.reads(of: $0, by: author, before: answer).isEmpty
        }
        passed.inherit(try await inheritedReads(of: unread, beside: passed, for: above, run: parent))
        let ofThread: Set<String> = Set(found.keys)
        for name in names {
            for read in passed.reads(of: name, by: author, before: answer) {
                let key: String = read.isOpenEnded ? ReadSet.key(ofPrefix: read.prefix ?? "") : name
                let own: NameRead = read.inherited(from: .parent)
                guard keys.contains(key), !ofThread.contains(key), found[key]?.contains(own) != true else { continue }
                found[key, default: []].append(own)
            }
        }
        return found
    }

    /// The reads that a copy of a run begins with. The thread may have read again since the run did, so its versions
    /// are lost.
    package func reads(ofCopy table: CallTable, in thread: String?) async throws(RunError) -> ReadSet {
        var reads: ReadSet.Reads = table.reads.detached
        guard let thread else { return ReadSet(reads) }
        let fields: [String]? = try await read(.thread, thread) { () async throws(RunError) -> [String]? in
            let reply: RedisReply = try await send(RedisCommand("HKEYS", RedisArgument(key(.thread, thread))))
            return reply.array?.isEmpty == false ? reply.array?.compactMap(\.text) : nil
        } archived: {
            Array($0.fields.keys)
        }
        for field in fields ?? [] where field.hasPrefix(Self.readField) {
            let key: String = String(field.trimmingPrefix(Self.readField))
            reads[key] = reads[key] ?? [Self.lostRead(of: key)]
        }
        if let own = table.reads.detached[ReadSet.tagKey], table.reads.lacksThreadsTags,
            fields?.contains(Self.readField + ReadSet.tagKey) == true
        {
            let known: Set<String> = Set(own.map(\.source))
            let all: [NameRead]? = try await self.reads([ReadSet.tagKey], ofThread: thread)[ReadSet.tagKey]
            if all?.allSatisfy({ known.contains($0.source) }) != true {
                reads[ReadSet.tagKey] = [Self.lostRead(of: ReadSet.tagKey)] + own
            }
        }
        return ReadSet(reads)
    }
}
