import HoldfastRedis
import HoldfastRuntime

/// A node's steps for the versions of names. Beside a lock's key L, a name has two hashes:
///
/// - V, its version: the `stamp`, the last writer in `by`, and a field for each claim to write that no other write has
///   followed. `since` and `floor` are its ``NameAge``. Deleting V is always safe, because the next stamp is new.
/// - O, its open claims, by their ids: `w` to write or `r` to keep the name unchanged, followed by the holder. It has
///   no TTL, since a write may land at any time until its call has ended.
///
/// A plain holder of the lock, unlike one that makes claims, may write at any moment. So its grant deletes V, and the
/// name has no stamp while it holds the lock.
///
/// The node has one more hash, E: the `epoch` in which its stamps count, the `run` id of the incarnation that has that
/// epoch, and its ``ReadClock`` in `clock`. Deleting E is safe too, because a new clock begins at the time of day.
extension LockScripts {
    static let versions: [RedisScript] = [readVersions, claim, closeClaims]

    /// The first letter of the owner value of a holder that announces its writes with claims. Other values begin with a
    /// hexadecimal digit.
    static let claimingMark: String = "v"

    /// The parameters with which ``readVersions`` and ``claim`` begin.
    enum VersionCall: String, ScriptParameter { case stamp, ttl }

    enum Claim: String, ScriptParameter { case id, holder, modes }

    private static let versionCall: LuaNames =
        names(with: VersionCall.self) + .list("name", of: "KEYS", from: 0, ["lock", "counter", "version", "claims"])

    static let readVersions: RedisScript = RedisScript(
        name: "versions.read", names: versionCall + .macros(["arg.advancesClock": "ARGV[$#arg.rest]"]),
        contract: """
            Reads the versions of names.

            KEYS: L, C, V and O of each name, node.
            ARGV: a random stamp for names without one, the TTL of V in ms, 1 to advance the clock else 0, run id.
            Returns: {1, epoch, clock, floor, for each name {stamp or '', last writer or '', since, floor}}; {-1, 0}
            this incarnation may not vote.
            Atomic: no plain grant comes between the look at the lock and the stamp.
            """,
        """
        \(checkVote)
        \(readVersion)
        if $arg.advancesClock == '1' then clock = string.format('%.0f', redis.call('HINCRBY', epochKey, $
          $epochField.clock, 1)) end
        local found = {}
        for place = 1, #KEYS - 1, $#name do found[#found + 1] = version(place) end
        return {$reply.done, epoch, clock, floor, found}
        """)

    static let claim: RedisScript = RedisScript(
        name: "versions.claim",
        names: versionCall + Claim.names("claim", from: VersionCall.allCases.count + 1)
            + .list("known", of: "known", ["stamp", "writer", "since", "floor", "claims"]),
        contract: """
            Stores a claim on names, and reads their versions and their other claims.

            KEYS: L, C, V and O of each name, node.
            ARGV: a random stamp for names without one, the TTL of V in ms, id, holder, `w` or `r` for each name as one
            text, run id.
            Returns: as `readVersions`, with {id, claim, …} at the end of each name's list.
            Atomic: of two claims on a name, the later one sees the earlier one.
            """,
        """
        \(checkVote)
        \(readVersion)
        local found = {}
        for place = 1, #KEYS - 1, $#name do
            local mode, known = string.sub($claim.modes, #found + 1, #found + 1), version(place)
            $known.claims = redis.call('HGETALL', $name.claims(place))
            redis.call('HSET', $name.claims(place), $claim.id, mode .. $claim.holder)
            if mode == 'w' and $known.stamp ~= '' then redis.call('HSET', $name.version(place), $claim.id, '') end
            found[#found + 1] = known
        end
        return {$reply.done, epoch, clock, floor, found}
        """)

    enum CloseClaims: String, ScriptParameter { case writer, ttl }

    static let closeClaims: RedisScript = RedisScript(
        name: "versions.close",
        names: names(with: CloseClaims.self) + .list("name", of: "KEYS", from: 0, ["version", "claims"])
            + .macros(["lastClaim": "ARGV[#ARGV]", "epochKey": "KEYS[#KEYS]"]),
        contract: """
            Closes the claims of one call. After a write the stamp is the id of the last claim, which its holder knows
            without asking, unless another write came in between.

            KEYS: V and O of each name, E.
            ARGV: the writer, or '' if the call had no effect; the TTL of V in ms; the ids, oldest first.
            Returns: 0.
            Atomic: nobody sees the old stamp without the claim.
            """,
        """
        for place = 1, #KEYS - 1, $#name do
            local wrote = false
            for _, claim in ipairs(redis.call('HMGET', $name.claims(place), unpack(ARGV, $#arg.rest))) do
                wrote = wrote or claim and $arg.writer ~= '' and string.sub(claim, 1, 1) == 'w'
            end
            local isLast = wrote and redis.call('HEXISTS', $name.version(place), $lastClaim) == 1
            -- A node without memory allows the HSET only after another write.
            if wrote then redis.call('DEL', $name.version(place)) else redis.call('HDEL', $name.version(place), $
              unpack(ARGV, $#arg.rest)) end
            redis.call('HDEL', $name.claims(place), unpack(ARGV, $#arg.rest))
            if wrote then
                redis.call('HSET', $name.version(place), $versionField.by, $arg.writer)
                local clock = redis.call('HGET', $epochKey, $epochField.clock)
                if isLast and clock then redis.call('HSET', $name.version(place), $versionField.stamp, $lastClaim, $
                  $versionField.since, clock) end
                redis.call('PEXPIRE', $name.version(place), $arg.ttl)
            end
        end
        return 0
        """)

    /// Lua: reads `epoch` and `clock`, and defines `version(place)` for the name whose L is KEYS[place]. Most reads
    /// write nothing, and need no sync. A name without a counter was never locked, unless the floor has risen since.
    private static let readVersion: LuaFragment = LuaFragment(
        needs: "floor", defines: "epochKey incarnation epoch clock version", names: versionCall,
        """
        local epochKey = $key.epoch
        local incarnation, epoch, clock = unpack(redis.call('HMGET', epochKey, $epochField.run, $epochField.epoch, $
          $epochField.clock))
        if incarnation ~= $runID then
            local time = redis.call('TIME')
            epoch, clock = string.sub($runID, 1, 8), time[1] .. string.format('%06d', time[2])
            redis.call('HSET', epochKey, $epochField.run, $runID, $epochField.epoch, epoch, $epochField.clock, clock)
        end
        local function version(place)
            local owner, key = redis.pcall('GET', $name.lock(place)), $name.version(place)
            if type(owner) == 'string' and $isPlain(owner) then return {'', '', clock, '0'} end
            local stamp, writer, since, above = unpack(redis.call('HMGET', key, $versionField.stamp, $
              $versionField.by, $versionField.since, $versionField.floor))
            if not stamp and not writer and redis.call('EXISTS', $name.counter(place)) == 0 then
                stamp, since, above = $arg.stamp, '0', string.format('%.0f', floor)
                redis.call('HSET', key, $versionField.stamp, stamp, $versionField.since, since, $versionField.floor, $
                  above)
            elseif not stamp or not since then
                stamp, since = stamp or $arg.stamp, clock
                redis.call('HSET', key, $versionField.stamp, stamp, $versionField.since, since)
            end
            if redis.call('PTTL', key) < $arg.ttl - \(renewalStep.milliseconds) then
                redis.call('PEXPIRE', key, $arg.ttl)
            end
            return {stamp, writer or '', since, above or '0'}
        end
        """)

    /// A read renews the TTL of V only if so much of it has passed.
    static let renewalStep: Duration = .seconds(12 * 3600)

    /// Lua: lets a new incarnation keep the epoch of the `former` one. Its data must be complete. Both are expressions.
    static func keepEpoch(of former: String, for run: String, in names: LuaNames) -> LuaFragment {
        LuaFragment(
            names: names,
            """
            if redis.call('HGET', $key.epoch, $epochField.run) == \(former) then
                redis.call('HSET', $key.epoch, $epochField.run, \(run))
            end
            """)
    }

    static let versionNames: LuaNames = .macros([
        // Whether an owner value is that of a plain holder.
        "isPlain": "string.byte(@1) ~= \(Array(claimingMark.utf8)[0])",
        "dropVersion": "if $isPlain(@2) then redis.call('DEL', $key.version(@1)) end",
    ])
}
