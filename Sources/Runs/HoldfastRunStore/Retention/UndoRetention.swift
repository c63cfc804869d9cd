import HoldfastValues

/// Keeps the records that an undo may still need, whatever the retention says.
///
/// | field of a run | content |
/// |---|---|
/// | `undoable` | set if the run, or one below it, has ended with an effect that has an undo |
/// | `undoable:ID` | set for each such child, and for the original of a fork |
/// | `lifetime` | the ``RunRetention/rule`` that applies to such a run once nothing needs it |
package enum UndoRetention {
    /// - `owesUndo(id)`: whether the run lists an undo as unfinished work.
    /// - `isNeeded(id)`: whether the run has such effects, and it or a run above owes an undo, or a run above is live.
    package static let rulesLua: String = """
        local function owesUndo(id)
          local note = call('HGET', $runKey.unfinishedNotes, id)
          for _, work in ipairs(note and cjson.decode(note).work or {}) do
            if work.kind == '\(UnfinishedWork.Kind.undo.rawValue)' then return true end
          end
          return false
        end
        local function isNeeded(id)
          if call('HEXISTS', run(id), $run.undoable) == 0 then return false end
          local one, seen = id, {}
          while one ~= '' and not seen[one] do
            seen[one] = true
            local known = record(run(one), $run.status, $run.parent, $run.fork)
            if not known.parent then return false end
            if one ~= id and not over[known.status] or owesUndo(one) then return true end
            one = known.fork or known.parent
          end
          return false
        end

        """

    /// These need ``RunRetention/lua``.
    ///
    /// - `adopt(above, id)`: lets `above` keep and release the record of `id`.
    /// - `keepForUndo(id, parent, keep, rule)`: notes the lifetime of an undoable run that ends. Returns its age.
    /// - `keepTree(id)`: stops the expiry of the run, and of the undoable runs below it.
    /// - `releaseBelow(id, life)`: lets the latter expire after `life` seconds, or each by its own lifetime.
    /// - `releaseTree(id)`: lets an ended run and those below it expire, unless they are still needed.
    /// - `lifeOfResumable(id, status)`: the `life` for the runs below an ended one. They stay while it can be resumed.
    static let lua: String = """
        local function adopt(above, id)
          call('HSET', run(above), $run.undoable, '1', $runFamily.undoable .. id, '')
        end
        local function keepForUndo(id, parent, keep, rule)
          local age, most = string.match(rule or '-1 -1', '^(%S+) (%S+)$')
          if age == '-1' then age = int(keep) end
          call('HSET', run(id), $run.lifetime, age .. ' ' .. most)
          if parent ~= '' and call('EXISTS', run(parent)) == 1 then adopt(parent, id) end
          return tonumber(age)
        end
        local function walk(id, visit)
          local tree, seen, at = { id }, { [id] = true }, 1
          while tree[at] do
            for _, name in ipairs(visit(tree[at]) and call('HKEYS', run(tree[at])) or {}) do
              local child = string.match(name, '^undoable:(.*)$')
              if child and not seen[child] then tree[#tree + 1], seen[child] = child, true end
            end
            at = at + 1
          end
        end
        local function keepTree(id)
          if call('HEXISTS', run(id), $run.undoable) == 0 then return end
          walk(id, function(one)
            local life = call('TTL', run(one))
            if life == -2 then return false end
            call('HSETNX', run(one), $run.lifetime, int(life) .. ' -1')
            for _, key in ipairs({ run, journal, files, stream }) do call('PERSIST', key(one)) end
            expireFirst(one)
            return true
          end)
        end
        local function expire(id, life)
          local known = record(run(id), $run.status, $run.lifetime, $run.latest)
          if not over[known.status] or owesUndo(id) then return false end
          -- The first run of a chain expires with the newest one.
          if known.lifetime and not known.latest then
            retain(id, known.status, life and int(life) .. ' -1' or known.lifetime)
            if current(id) == id then expireFirst(id) end
          end
          return true
        end
        local function releaseBelow(id, life)
          walk(id, function(one) return one == id or expire(one, life) end)
        end
        local function lifeOfResumable(id, status) return status ~= 'completed' and call('TTL', run(id)) or nil end
        local function releaseTree(id)
          local known = record(run(id), $run.status, $run.lifetime)
          if not known.lifetime or isNeeded(id) or not expire(id) then return end
          releaseBelow(id, lifeOfResumable(id, known.status))
        end

        """
}
