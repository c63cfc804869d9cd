/// Lets the job of a cancelled run be executed on a store whose memory is full. Redis compares its memory with the
/// limit only until a script's first write, and allows a deletion in any case.
///
/// `P:hf:full` exists for ten minutes after such a cancellation. Those jobs then have the field `hf_urgent`.
extension Lua {
    /// Lets the rest of a script write, and notes if the store is full.
    package static let passMemoryLimit: String = """
        if redis.pcall('SET', P .. ':hf:nothing', '').err then
          call('DEL', P .. ':hf:nothing')
          call('SET', P .. ':hf:full', '', 'EX', 600)
        else
          call('DEL', P .. ':hf:nothing')
        end
        """

    /// A part of ``JobScripts/take``. If a queue begins with an urgent job, the take gets that job and no other.
    static let takeUrgent: String = """
        for at = 10, some and call('EXISTS', P .. ':hf:full') == 1 and #ARGV or 0 do
          local first = not closed[ARGV[at]] and call('LINDEX', P .. ':queue:' .. ARGV[at], 0)
          if first and field(records .. first, 'hf_urgent') ~= '' then
            call('DEL', P .. ':hf:nothing')
            for other = 10, #ARGV do closed[ARGV[other]] = other ~= at end
            want = math.min(want, 1)
            break
          end
        end
        """
}
