package import HoldfastRedis

/// Lets the job of a cancelled run be executed on a store whose memory is full. Redis compares its memory with the
/// limit only until a script's first write, and allows a deletion in any case.
///
/// `P:hf:full` exists for ten minutes after such a cancellation. Those jobs then have the field `hf_urgent`.
extension Lua {
    /// Lets the rest of a script write, and notes if the store is full.
    package static let passMemoryLimit: LuaFragment = LuaFragment(
        needs: "P call", names: names,
        """
        if redis.pcall('SET', $key.nothing, '').err then
          call('DEL', $key.nothing)
          call('SET', $key.full, '', 'EX', 600)
        else
          call('DEL', $key.nothing)
        end
        """)

    /// A part of ``JobScripts/take``. If a queue begins with an urgent job, the take gets that job and no other.
    static let takeUrgent: LuaFragment = LuaFragment(
        needs: "P call closed field records some want", names: names(with: JobScripts.Take.self),
        """
        for at = $#arg.rest, some and call('EXISTS', $key.full) == 1 and #ARGV or 0 do
          local first = not closed[ARGV[at]] and call('LINDEX', $key.queue(ARGV[at]), 0)
          if first and field(records .. first, $field.urgent) ~= '' then
            call('DEL', $key.nothing)
            for other = $#arg.rest, #ARGV do closed[ARGV[other]] = other ~= at end
            want = math.min(want, 1)
            break
          end
        end
        """)
}
