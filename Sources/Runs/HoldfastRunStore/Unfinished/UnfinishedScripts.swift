import HoldfastJobs
import HoldfastRedis

/// Keeps a note for each run that has ended with ``UnfinishedWork``. No retention applies to the notes.
///
/// | key | content |
/// |---|---|
/// | `P:hf:unfinished` | the runs with a note, by the time of their end |
/// | `P:hf:unfinished:notes` | for each run, JSON with its `agent`, `created`, `ended` and `work` |
/// | `P:hf:unfinished:counts` | the number of these runs for each agent |
/// | `P:hf:unfinished:key:KEY` | the runs that owe work with this ``UnfinishedWork/key`` |
enum UnfinishedScripts {
    /// A part of ``RunLua/prelude``.
    ///
    /// - `owe(id, work)` writes the note of a run that ends. Other runs no longer list the same work.
    /// - `dropNote(id)` deletes it, and returns it.
    /// - `settle(key, except)` takes the work with this key out of the notes of all runs, or of all but one.
    static let lua: String = """
        local function dropNote(id)
          local list = $runKey.unfinished
          local note = decode(call('HGET', list .. ':notes', id))
          if not note.work then return nil end
          call('HDEL', list .. ':notes', id)
          call('ZREM', list, id)
          if call('HINCRBY', list .. ':counts', note.agent, -1) <= 0 then
            call('HDEL', list .. ':counts', note.agent)
          end
          for _, work in ipairs(note.work) do call('SREM', list .. ':key:' .. work.key, id) end
          return note
        end
        local function putNote(id, note)
          local list = $runKey.unfinished
          call('HSET', list .. ':notes', id, cjson.encode(note))
          call('ZADD', list, note.ended, id)
          call('HINCRBY', list .. ':counts', note.agent, 1)
          for _, work in ipairs(note.work) do
            if work.key ~= '' then call('SADD', list .. ':key:' .. work.key, id) end
          end
        end
        local function settle(key, except)
          for _, id in ipairs(call('SMEMBERS', $runKey.unfinishedKey(key))) do
            local note, rest = id ~= except and dropNote(id), {}
            for _, work in ipairs(note and note.work or {}) do
              if work.key ~= key then rest[#rest + 1] = work end
            end
            if rest[1] then
              note.work = rest
              putNote(id, note)
            end
            if note then releaseTree(id) end
          end
        end
        local function owe(id, work)
          local known = record(run(id), $run.agent, $run.created)
          dropNote(id)
          putNote(id, { agent = known.agent, created = known.created, ended = int(MS), work = work })
          if owesUndo(id) then call('HSET', run(id), $run.undoable, '1') end
          for _, one in ipairs(work) do
            if one.key ~= '' then settle(one.key, id) end
          end
        end
        """

    static let dismiss = RedisScript(
        ofRuns: "agent.dismiss", parameters: "id seen",
        contract: """
            Deletes the note of a run.

            - ARGV: prefix; id; the time of the end that the caller has seen in milliseconds, or ''.
            - Returns: `ok`; `none`; `changed` the run has ended anew since.
            Atomic: a person does not dismiss work that they have not seen.
            """,
        RunLua.prelude + """
            local id, seen = $arg.id, $arg.seen
            local ended = decode(call('HGET', $runKey.unfinishedNotes, id)).ended
            if not ended then return 'none' end
            if seen ~= '' and seen ~= ended then return 'changed' end
            dropNote(id)
            releaseTree(id)
            return 'ok'
            """)

    static let settle = RedisScript(
        ofRuns: "agent.settle-work", parameters: "key",
        contract: """
            Takes work out of the notes of this partition, because a run of any partition has done it.

            - ARGV: prefix; the `UnfinishedWork/key`.
            - Returns: nothing.
            """,
        RunLua.prelude + "settle($arg.key)")
}
