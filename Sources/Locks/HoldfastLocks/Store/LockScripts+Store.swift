import HoldfastRedis

/// The steps of a store that is its own lock node, and of the record of which lock nodes a store works with.
/// `docs/model/store.pml` checks the protocol.
///
/// `choice` is that record; see ``LockKeys/choice``.
extension LockScripts {
    enum AdmitStore: String, ScriptParameter {
        case run, need, longestTTL, newCluster, maximumTTL, isDurable, server, neverFailsOver, acceptsEviction
    }

    static let admitStore: RedisScript = RedisScript(
        name: "store.admit", needsRunID: true, names: names(with: AdmitStore.self) + keysOfStore,
        contract: """
            Lets the store vote, if it may. A server that may have lost data first waits for the longest lease that can
            be out, counted from when a client first saw it. Its uptime would not do, because a replica was up long
            before its promotion. Every admission puts the floor above the server's clock, since no other node knows the
            tokens.

            KEYS: choice, node.
            ARGV: run id; `watch` to begin the wait only, `claim` if the client needs locks, `new` if it has just
            created the server; the client's longest TTL in ms; a new cluster id; a maximum TTL in ms; 1 if the server
            syncs every write and never evicts; its own name or ''; 1 if it never fails over; 1 if evictions are
            accepted.
            Returns: {'voting', cluster id, maximum TTL}; {'waiting', ms left}; {'unclaimed'} nobody has chosen the
            store's lock nodes; {'other', their addresses}; {'moving'}; {'member'} it is one of several lock nodes;
            {'clock'} its clock gives no floor; {'restarted'} it is another incarnation.
            Atomic: the choice, the floor and the vote appear together, and only on the server whose wait was measured.
            """,
        """
        local run, need, guardsEviction = $arg.run, $arg.need, $arg.acceptsEviction ~= '1'
        if string.match(redis.call('INFO', 'server'), 'run_id:(%x+)') ~= run then return {$storeReply.restarted} end
        local choice = redis.call('HMGET', $key.choice, $list(choice: $choiceField.nodes, $choiceField.servers, $
          $choiceField.longest, $choiceField.term, $choiceField.evicted, $choiceField.since))
        local node = redis.call('HMGET', $key.node, $list(node: $nodeField.cluster, $nodeField.nodes, $
          $nodeField.maximumTTL, $nodeField.vote, $nodeField.durable, $nodeField.server, $nodeField.format))
        local format = tonumber($node.format) or \(StoredFormat.unnumbered)
        \(StoredFormat.refuseLater("format"))
        if $choice.nodes == $choiceWord.moving then return {$storeReply.moving} end
        local isChosen = $choice.nodes == $choiceWord.store or $node.nodes == '1' and (not $choice.nodes $
          or $choice.nodes == $node.cluster)
        if $choice.nodes and not isChosen then return {$storeReply.other, $choice.servers or ''} end
        if $node.cluster and $node.nodes ~= '1' then return {$storeReply.member} end
        local id, limit = $node.cluster or $arg.newCluster, tonumber($node.maximumTTL or $arg.maximumTTL)
        local vote = $node.vote or $vote.format(0, 0, 0)
        local isOfStore = $vote.isOfStore
        local longest = math.max(tonumber($choice.longest or 0), math.min(tonumber($arg.longestTTL), limit))
        -- The clients of a plain lock node do not note their TTLs.
        if $node.cluster and not isOfStore then longest = math.max(longest, limit) end
        if longest ~= tonumber($choice.longest) then redis.call('HSET', $key.choice, $choiceField.longest, longest) end
        local voter = $vote.voter
        if not guardsEviction and redis.call('HEXISTS', $key.node, $nodeField.evicted) == 1 then
            redis.call('HDEL', $key.node, $nodeField.evicted)
        end
        local isCurrent = voter == run and not $hasForgotten
        if isCurrent and isOfStore and $choice.nodes == $choiceWord.store then
            if not $node.format then redis.call('HSET', $key.node, $nodeField.format, \(StoredFormat.current)) end
            return {$storeReply.voting, id, limit}
        end
        local isWhole = voter ~= '' and voter ~= run and $node.durable == '1' and $arg.isDurable == '1'
            and ($arg.neverFailsOver == '1' or $arg.server ~= '' and $arg.server == $node.server)
        local time, promoted, evicted = redis.call('TIME'), $formerPrimary, $evictedKeys
        local now = time[1] * 1000 + math.floor(time[2] / 1000)
        if not isCurrent and not isWhole and need ~= 'new' then
            local term, since = run .. promoted, tonumber($choice.since or 0)
            if $choice.term ~= term or guardsEviction and $choice.evicted ~= evicted or now < since then
                since = now
                redis.call('HSET', $key.choice, $choiceField.term, term, $choiceField.evicted, evicted, $
                  $choiceField.since, string.format('%.0f', now))
                if voter ~= '' then redis.call('HSET', $key.node, $nodeField.vote, $vote.withoutVoter) end
            end
            if not isChosen and need ~= 'claim' then return {$storeReply.unclaimed} end
            local left = since + longest + math.ceil(longest / 100) + 1000 - now
            if left > 0 then return {$storeReply.waiting, left} end
        end
        local clock = (time[1] - 1577836800) * 1000000 + time[2]
        if clock < 0 or clock > \(AdmissionFloor.maximum) then return {$storeReply.clock} end
        local floor, high, maximum
        \(readVote)
        floor = math.max(clock, high)
        redis.call('HSET', $key.choice, $choiceField.nodes, $choiceWord.store)
        redis.call('HDEL', $key.choice, $choiceField.servers, $choiceField.term, $choiceField.evicted, $
          $choiceField.since)
        redis.call('DEL', $key.node)
        redis.call('HSET', $key.node, $nodeField.vote, $vote.formatOfStore(floor, floor, limit) .. run,
            $nodeField.cluster, id, $nodeField.nodes, 1, $nodeField.index, 0, $nodeField.maximumTTL, limit, $
              $nodeField.durable, $arg.isDurable, $nodeField.server, $arg.server,
            $nodeField.promoted, promoted, $nodeField.format, \(StoredFormat.current))
        if guardsEviction then redis.call('HSET', $key.node, $nodeField.evicted, evicted) end
        if isWhole then \(keepEpoch(of: "voter", for: "run", in: names)) end
        return {$storeReply.voting, id, limit}
        """)

    enum ChooseNodes: String, ScriptParameter { case cluster, servers, longest }

    static let chooseNodes: RedisScript = RedisScript(
        name: "store.choose", names: names(with: ChooseNodes.self) + keysOfStore,
        contract: """
            Records a cluster as the store's lock nodes, unless the store has others.

            KEYS: choice, node.
            ARGV: cluster id; the nodes' addresses; how long in ms their leases can last after another choice.
            Returns: {'recorded'}; else {the store's choice, its addresses or ''}.
            Atomic: of two first choices only one is recorded.
            """,
        """
        local choice = redis.call('HMGET', $key.choice, $list(choice: $choiceField.nodes, $choiceField.servers))
        if not $choice.nodes then
            redis.call('DEL', $key.choice)
            redis.call('HSET', $key.choice, $choiceField.nodes, $arg.cluster, $choiceField.servers, $arg.servers, $
              $choiceField.longest, $arg.longest)
        elseif $choice.nodes ~= $arg.cluster and ($choice.nodes ~= $choiceWord.store or redis.call('HGET', $key.node, $
          $nodeField.cluster) ~= $arg.cluster) then
            return {$choice.nodes, $choice.servers or ''}
        end
        return {$storeReply.recorded}
        """)

    enum BeginMove: String, ScriptParameter { case choice, move, shortestWait }

    static let beginMove: RedisScript = RedisScript(
        name: "store.move.begin", names: names(with: BeginMove.self) + keysOfStore,
        contract: """
            Ends the grants and renewals of the store's present lock nodes.

            KEYS: choice, node.
            ARGV: the next choice; a random name for this move; the shortest wait in ms.
            Returns: {the longest lease that can be out in ms, the store's high-water mark}; {} it has that choice
            already.
            Atomic: the store grants nothing above the mark that it returns.
            """,
        """
        local choice = redis.call('HMGET', $key.choice, $list(choice: $choiceField.nodes, $choiceField.longest))
        if $choice.nodes == $arg.choice then return {} end
        local node = redis.call('HMGET', $key.node, $list(node: $nodeField.cluster, $nodeField.nodes, $
          $nodeField.maximumTTL, $nodeField.vote))
        local longest, vote = math.max(tonumber($choice.longest or 0), tonumber($arg.shortestWait)), $node.vote
        local floor, high, maximum = 0, 0, 0
        if vote and $node.nodes == '1' and $node.cluster ~= $arg.choice then
            \(readVote)
            if not ($vote.isOfStore) then longest = math.max(longest, maximum) end
            redis.call('HSET', $key.node, $nodeField.vote, $vote.withoutVoter)
            -- A client that lists the store as a plain lock node would admit it again at once.
            redis.call('HDEL', $key.node, $nodeField.durable)
        end
        if $choice.nodes ~= $choiceWord.moving then
            redis.call('HSET', $key.choice, $choiceField.former, $choice.nodes or '')
        end
        redis.call('HSET', $key.choice, $choiceField.nodes, $choiceWord.moving, $choiceField.move, $arg.move, $
          $choiceField.longest, longest)
        return {longest, high}
        """)

    enum FinishMove: String, ScriptParameter { case choice, move, servers, longest }

    static let finishMove: RedisScript = RedisScript(
        name: "store.move.finish", names: names(with: FinishMove.self) + keysOfStore,
        contract: """
            Records the next choice.

            KEYS: choice, node.
            ARGV: the next choice; the move's name; the nodes' addresses; the longest lease in ms, as for `chooseNodes`.
            Returns: 1; 0 the store has forgotten this move, or another one has begun.
            Atomic: a store that went back to an earlier state may have granted locks again, and the move does not end
            then.
            """,
        """
        if redis.call('HGET', $key.choice, $choiceField.move) ~= $arg.move then return 0 end
        local node = redis.call('HMGET', $key.node, $list(node: $nodeField.cluster, $nodeField.nodes))
        if $arg.choice ~= $choiceWord.store and $node.nodes == '1' and $node.cluster ~= $arg.choice then $
          redis.call('DEL', $key.node) end
        if $arg.choice == $choiceWord.store and redis.call('HEXISTS', $key.node, $nodeField.retired) == 1 then
            redis.call('DEL', $key.node)
        end
        redis.call('DEL', $key.choice)
        redis.call('HSET', $key.choice, $choiceField.nodes, $arg.choice, $choiceField.servers, $arg.servers, $
          $choiceField.longest, $arg.longest)
        return 1
        """)

    static let storeNames: LuaNames = .macros([
        "hasForgotten": """
        (function()
            local known, promoted = redis.call('HMGET', $nodeKey, $nodeField.promoted, $nodeField.evicted), $
              $formerPrimary
            return promoted ~= '' and promoted ~= $admitted.promoted or $admitted.evicted and $
              $evictedKeys ~= $admitted.evicted
        end)()
        """,
        "admitted.promoted": "known[1]", "admitted.evicted": "known[2]",
        // The replication id of the primary that this server has replaced, or ''. A server forgets it after a while.
        "formerPrimary": "(string.match(redis.call('INFO', 'replication'), 'master_replid2:0*(%x*)') or '')",
        "evictedKeys": "(string.match(redis.call('INFO', 'stats'), 'evicted_keys:(%d+)') or '0')",
    ])
}
