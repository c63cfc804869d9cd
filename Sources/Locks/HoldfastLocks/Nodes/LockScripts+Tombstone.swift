import HoldfastRedis

/// A request on a connection that was given up can still arrive, for example through a proxy. If it set the lock after
/// its owner's release, the lock would stay blocked for its whole TTL. So such an owner leaves a tombstone.
///
/// A tombstone only makes a node refuse, and a restarted node refuses old requests anyway. So it costs no sync.
extension LockScripts {
    /// In ms. TCP sends a segment again for about 15 minutes.
    private static let tombstoneLifetime: Int = 1_000_000

    static let bury: RedisScript = .init(
        name: "bury", names: names(with: Release.self),
        contract: """
            Leaves the tombstone of an owner that has released its locks.

            KEYS: node.
            ARGV: owner value, run id.
            Returns: 0.
            Atomic: afterwards the node grants and restores nothing for this owner.
            """,
        """
        redis.set_repl(redis.REPL_NONE)
        redis.call('SET', $key.anyTombstone, '', 'PX', \(tombstoneLifetime))
        redis.call('SET', $key.tombstone($arg.owner), '', 'PX', \(tombstoneLifetime))
        return 0
        """)

    /// Lua: ends the script if the owner, an expression, has a tombstone.
    static func checkTombstone(of owner: String, in names: LuaNames) -> LuaFragment {
        LuaFragment(
            names: names,
            "if redis.call('EXISTS', $key.tombstone(\(owner))) == 1 then return {$reply.refused, $unknownTime} end")
    }
}
