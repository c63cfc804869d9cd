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
}
