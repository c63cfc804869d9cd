import HoldfastJobs
import HoldfastRedis
import HoldfastValues

/// The scripts of ``EffectControls``.
///
/// The first partition has the original, and each other one a copy. The script that records the start of an effect
/// compares the copy with the controls by which the worker has judged the call. So no effect begins under old controls
/// once all partitions have the new ones, and that costs no round trip.
///
/// | key | content |
/// |---|---|
/// | `P:hf:controls` | `data` (JSON), with its `digest` |
/// | `P:hf:controls:held` | the runs that a switch holds |
/// | `P:hf:controls:waking` | the runs that were held at the last change, and have not been woken yet |
package enum ControlScripts {
    /// A part of ``RunScripts/append``. A test removes it, and shows what happens without it.
    package static let guardLua: String = """
        if knownControls ~= 'any' and knownControls ~= field($runKey.controls, 'digest') then
          return { 'controls', field($runKey.controls, 'data') }
        end
        """

    static let confirm = RedisScript(
        ofRuns: "controls.confirm", parameters: "digest heldRun",
        contract: """
            Confirms the controls by which a worker is about to hold, refuse or ask about a call.

            - ARGV: prefix; their digest; the id of the run if they hold it, or ''.
            - Returns: 1, or `{data}` if the store has other controls.
            Atomic: either the worker learns of a change, or that change wakes its run.
            """,
        Lua.prelude.source + RunKey.lua + """

            local key, id = $runKey.controls, $arg.heldRun
            if field(key, 'digest') ~= $arg.digest then return { field(key, 'data') } end
            if id ~= '' and call('EXISTS', run(id)) == 1 then
              call('HSET', run(id), $run.held, '1')
              call('SADD', key .. ':held', id)
            end
            return 1
            """)

    static let replace = RedisScript(
        ofRuns: "controls.replace", parameters: "data digest replaced",
        contract: """
            Stores controls.

            - ARGV: prefix; their data; their digest; the digest of those that they replace.
            - Returns: 1 if the partition has them now, or 0 if it has other controls than the replaced ones.
            Atomic: of two changes at the same time, one must be repeated on the result of the other.
            """,
        Lua.prelude.source + """
            local key = $runKey.controls
            local digest = field(key, 'digest')
            if digest == $arg.digest then return 1 end
            if digest ~= $arg.replaced then return 0 end
            call('HSET', key, 'data', $arg.data, 'digest', $arg.digest)
            if call('EXISTS', key .. ':held') == 1 then
              call('SUNIONSTORE', key .. ':waking', key .. ':waking', key .. ':held')
              call('UNLINK', key .. ':held')
            end
            return 1
            """)

    static let wake = RedisScript(
        ofRuns: "controls.wake",
        contract: """
            Wakes some of the runs that were held at the last change. Those that are still held wait again.

            - ARGV: prefix.
            - Returns: how many are left.
            Atomic: a run leaves the set only with its wake.
            """,
        RunLua.prelude + """
            local key = $runKey.controlsWaking
            for _, id in ipairs(call('SPOP', key, 100)) do wake(id) end
            return call('SCARD', key)
            """)
}
