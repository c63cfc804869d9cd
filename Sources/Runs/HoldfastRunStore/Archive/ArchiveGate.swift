import HoldfastRedis
import HoldfastValues

/// Decides whether the store or the archive has the truth about an item.
///
/// The archive's row counts only if the store has neither the item nor an override for it. So an item moves in three
/// steps: it gets an override with a new token, its row is written with that token, and one script deletes item and
/// override if neither has changed. A restored item keeps its row under an override, because the store may lose its
/// last writes. A deleted item leaves a tombstone, which is an override with a negative token. That stays until the
/// archive has deleted the row, and refuses all earlier tokens. No step rests on a clock.
///
/// | key | content |
/// |---|---|
/// | `P:hf:archive` | `id`; `since` (ms); `moved` once it has items; the last `token` and `written` token; stamps |
/// | | the other fields of an ``ArchiveRecord``; `swept`: the movers have seen the runs that ended before (ms) |
/// | `P:hf:archive:KIND` | the overrides, by their tokens, which follow the clock in microseconds |
/// | `P:hf:archive:absent:KIND:NAME` | a caller has found that the archive lacks this item |
/// | `P:hf:archive:mover` | the lease of the worker that moves items; it only saves work |
/// | `P:hf:archive:stuck` | why an item cannot move, by `KIND NAME` |
///
/// A stamp stands for many names, and changes when one of them loses its override. It tells whether an answer of the
/// archive still holds.
package enum ArchiveGate {
    /// Begins a script for ``RunStore/callGated(_:_:isIdempotent:answering:)``, and takes that one's last argument.
    ///
    /// - `keysOf(kind, name)`: the keys of an item by their parts, and the keys that show whether it exists.
    /// - `missing(kind, name)`: nil if the store has the truth about an item. Otherwise a ``Question``, which the
    ///   script must return before its first write.
    /// - `archiveRecord()`: the values of an ``ArchiveRecord``.
    /// - `missingChain(id)`: the same for a run, and for the ends of its ``RunChain``.
    /// - `touch(kind, name)`: notes that an item has changed, which stops a move and lets its rest begin anew.
    /// - `bury(kind, name)`: notes that data of an item were deleted.
    package static let lua: String = """
        local hasURL = table.remove(ARGV) == '1'
        local archive = $prefix .. $runTail.archive
        local function overrides(kind) return archive .. ':' .. kind end
        local function absence(kind, name) return archive .. ':absent:' .. kind .. ':' .. name end
        local function stampOf(name) return 'stamp:' .. tonumber(string.sub(redis.sha1hex(name), 1, 3), 16) % 1024 end
        local function keysOf(kind, name)
          local function key(family) return $prefix .. ':hf:' .. family .. ':' .. name end
          if kind == 'map' then
            local keys = { values = key('map'), order = key('map-order'), fence = key('map-fence') }
            return keys, keys.values, keys.fence
          end
          local hash = key(kind)
          if kind == 'thread' then return { hash = hash }, hash end
          return { hash = hash, journal = key('journal'), stream = key('stream'), files = key('files'),
            sent = key('sent') }, hash
        end
        local function isStored(kind, name) return redis.call('EXISTS', select(2, keysOf(kind, name))) > 0 end
        local function override(kind, name) return tonumber(redis.call('ZSCORE', overrides(kind), name)) end
        local function archiveRecord()
          local values = redis.call('HMGET', archive, \(ArchiveRecord.fields))
          values[#values + 1] = string.match(redis.call('INFO', 'server'), 'run_id:(%x+)') or ''
          return values
        end
        local function missing(kind, name)
          if not hasURL and redis.call('HEXISTS', archive, 'moved') == 0 then return nil end
          if isStored(kind, name) or override(kind, name) then return nil end
          if redis.call('EXISTS', absence(kind, name)) == 1 then return nil end
          local stamp, since = unpack(redis.call('HMGET', archive, stampOf(name), 'since'))
          return { { ok = '\(Question.word)' }, kind, name, archiveRecord(), stamp or since or '' }
        end
        local function missingChain(id)
          local question = missing('run', id)
          if question then return question end
          local first = redis.call('HGET', $prefix .. $runTail.run(id), $run.first)
          local latest = redis.call('HGET', $prefix .. $runTail.run((first or id)), $run.latest)
          return first and missing('run', first) or latest and missing('run', latest)
        end
        local function nextToken(floor)
          local time, last = redis.call('TIME'), tonumber(redis.call('HGET', archive, 'token')) or 0
          local token = string.format('%.0f', math.max(last + 1, (floor or 0) + 1, time[1] * 1000000 + time[2]))
          redis.call('HSET', archive, 'token', token)
          return token
        end
        local function touch(kind, name)
          if redis.call('HEXISTS', archive, 'id') == 0 or (override(kind, name) or 0) < 0 then return end
          redis.call('ZADD', overrides(kind), nextToken(), name)
        end
        local function bury(kind, name)
          if not hasURL and redis.call('HEXISTS', archive, 'id') == 0 then return end
          redis.call('ZADD', overrides(kind), '-' .. nextToken(), name)
        end

        """

    static let locate: RedisScript = RedisScript(
        ofRuns: "agent.archive.locate", parameters: "kind name",
        contract: """
            Tells where an item is.

            - ARGV: prefix; kind; name.
            - Returns: the token of its override if the store has both, as after a restore; else nothing.
            """,
        lua + """
            local kind, name = $arg.kind, $arg.name
            return missing(kind, name) or isStored(kind, name) and redis.call('ZSCORE', overrides(kind), name)
            """)

    static let describe: RedisScript = .init(
        ofRuns: "agent.archive.describe",
        contract: """
            Reads an `ArchiveRecord`.

            - ARGV: prefix.
            - Returns: its values.
            Atomic: the record is that of the server which it names.
            """,
        lua + "return archiveRecord()")

    /// A script's reply if it needs an item that may be in the archive.
    package struct Question: Sendable {
        static let word: String = "ARCHIVED"

        package let kind: ArchiveKind
        package let name: String
        package let record: ArchiveRecord
        package let stamp: String

        /// Only a status is looked for, because the other replies may have users' texts.
        init?(_ reply: RedisReply) {
            guard let parts = reply.array, parts.count == 5, parts[0] == .status(Self.word),
                let kind = parts[1].text.flatMap(ArchiveKind.init(rawValue:)), let record = ArchiveRecord(parts[3])
            else { return nil }
            self.kind = kind
            self.record = record
            name = parts[2].text ?? ""
            stamp = parts[4].text ?? ""
        }
    }
}
