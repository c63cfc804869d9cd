package import HoldfastRedis

/// Steps of many locks in one call. Starting a script and reading the node's record takes as long as the rest of a
/// step, and the keys of all releases are read and deleted together. So sixteen steps in one call cost the node two
/// fifths less than sixteen calls, and the client reads one reply instead of sixteen.
///
/// Each step has the same result as alone, and a step that fails does not change the others. Each step is of another
/// lock, so their order does not matter. Grants come first, because Redis checks only before a script's first write
/// whether it may write at all (memory is left, the server is no replica, its disk works). A release is allowed on a
/// full node; after it, grants would be, too.
extension LockScripts {
    /// `argument` is the position before the arguments of the first release.
    private static let togetherNames: LuaNames =
        names + .list("arg", of: "ARGV", ["grants"]) + Grant.names("grant", from: 1)
        + .macros([
            "releasedLock": "KEYS[2 * grants + @1]",
            "releasingOwner": "ARGV[argument + $#release * @1 - $($#release - $#release.owner)]",
            "releaseChannel": "ARGV[argument + $#release * @1]",
        ]) + ReleaseOne.names("release", from: 1)

    package static let together = RedisScript(
        name: "together", names: togetherNames,
        contract: """
            Grants and releases of single locks, each of another one.

            KEYS: of each grant L and C; of each release L; node.
            ARGV: the number of grants; of each what `grant` is given; of each release what `release` is given; run id,
            or '' where there is no grant.
            Returns: of each grant, then of each release, what the script of that name returns, or its error.
            Atomic: as each of the two.
            """,
        """
        local redis, KEYS, ARGV = redis, KEYS, ARGV
        local grants, last, names = $arg.grants + 0, #KEYS, 1
        local floor, high, maximum
        local node = grants > 0 and redis.pcall('HMGET', KEYS[last], $nodeField.vote, $nodeField.cluster) or {}
        local vote, ownCluster = unpack(node)
        local mayHaveLine, semaphore = (tonumber(redis.pcall('EXISTS', $key.anyLine, $key.anyTombstone)) or 0) > 0, nil
        local function read()
            \(readVote)
            \(checkView(of: "$runAndView"))
        end
        local function errorReply(problem)
            if type(problem) == 'table' then return problem end
            return redis.error_reply(string.find(problem, '^%u+ ') and problem or 'ERR ' .. problem)
        end
        local refusal = {$reply.mayNotVote, 0}
        if node.err then
            refusal = node
        elseif vote and $runID ~= '' and $vote.voter == $runID then
            local isRead, problem = pcall(read)
            refusal = not isRead and errorReply(problem) or problem
            if $vote.isOfStore and $hasForgotten then refusal = {$reply.mayNotVote, 0} end
        end
        local function grant(key, argument)
            \(grantStep)
        end
        local answers, argument = {}, 1
        for place = 1, grants do
            local isDone, answer = true, refusal
            if not refusal then isDone, answer = pcall(grant, 2 * place - 2, argument) end
            answers[place] = isDone and answer or errorReply(answer)
            argument = argument + $#grant
        end
        local releases = last - 1 - 2 * grants
        if releases == 0 then return answers end
        local owners, freed = redis.pcall('MGET', unpack(KEYS, 2 * grants + 1, last - 1)), {}
        for place = 1, releases do
            if owners[place] == $releasingOwner(place) then freed[#freed + 1] = $releasedLock(place) end
            answers[grants + place] = owners.err and owners or 0
        end
        local gone = #freed > 0 and redis.pcall('DEL', unpack(freed))
        for place = 1, gone and releases or 0 do
            if owners[place] == $releasingOwner(place) then
                if type(gone) ~= 'table' then
                    local lock = $releasedLock(place)
                    \(announce(on: "$releaseChannel(place)", in: togetherNames, mayHaveLine: "mayHaveLine"))
                end
                answers[grants + place] = type(gone) == 'table' and gone or 1
            end
        end
        return answers
        """)

    /// The largest number of steps in one call. More steps save next to nothing, and other clients of the node would
    /// wait longer. With this number they wait one or two tenths of a millisecond.
    package static let mostTogether = 32
}
