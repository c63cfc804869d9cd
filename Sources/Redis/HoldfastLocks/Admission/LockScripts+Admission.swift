import HoldfastRedis
import HoldfastRuntime

/// The scripts that initialise a node, and give it the right to vote or take it away.
extension LockScripts {
    static let admission = [prepare, notice, distrust, admit]

    /// The first phase of initialising a blank cluster: writes the descriptor, without the right to vote.
    ///
    /// KEYS: node.
    /// ARGV: run id, cluster id, number of nodes, index, maximum TTL in ms.
    /// Returns: 1 written, or written before by this cluster's init in this incarnation; 0 the node has a record.
    /// Atomic: two initialisers cannot both find the node blank.
    static let prepare = RedisScript(
        name: "prepare",
        """
        local node = redis.call('HMGET', KEYS[1], 'cluster', 'vote', 'prepared', 'index')
        if node[1] then
            if node[1] == ARGV[2] and not node[2] and node[3] == ARGV[1] and node[4] == ARGV[4] then return 1 end
            return 0
        end
        redis.call('HSET', KEYS[1], 'cluster', ARGV[2], 'nodes', ARGV[3], 'index', ARGV[4],
            'maximum_ttl', ARGV[5], 'prepared', ARGV[1])
        return 1
        """)

    /// Notes on a blank node when it was first seen to be blank. Its uptime alone does not tell for how long it has
    /// forgotten nothing, because FLUSHALL deletes everything without a restart. If the node forgets again, the note is
    /// gone, too.
    ///
    /// KEYS: node.
    /// ARGV: none.
    /// Returns: 1 noted, or noted before in this incarnation; 0 the node is not blank.
    /// Atomic: incarnation and uptime are those of the server that keeps the note.
    static let notice = RedisScript(
        name: "notice",
        """
        local node = redis.call('HMGET', KEYS[1], 'cluster', 'blank_run')
        if node[1] then return 0 end
        local server = redis.call('INFO', 'server')
        local run = string.match(server, 'run_id:(%x+)')
        if node[2] == run then return 1 end
        redis.call('HSET', KEYS[1], 'blank_run', run, 'blank_since', string.match(server, 'uptime_in_seconds:(%d+)'))
        return 1
        """)

    /// Takes the vote from an incarnation that has evicted keys. It may have forgotten leases and counters, and is
    /// admitted again like a node that forgot. If its memory was never full, nothing changes.
    ///
    /// KEYS: node.
    /// ARGV: run id.
    /// Returns: 1 it no longer votes; 0 it has evicted nothing, is another incarnation, or did not vote.
    /// Atomic: no client can admit it between the check and the note.
    static let distrust = RedisScript(
        name: "distrust",
        """
        local vote = redis.call('HGET', KEYS[1], 'vote')
        if not vote or string.sub(vote, 48) ~= ARGV[1] then return 0 end
        if string.match(redis.call('INFO', 'stats'), 'evicted_keys:(%d+)') == '0' then return 0 end
        redis.call('HDEL', KEYS[1], 'durable')
        redis.call('HSET', KEYS[1], 'vote', string.sub(vote, 1, 47), 'blank_run', ARGV[1],
            'blank_since', string.match(redis.call('INFO', 'server'), 'uptime_in_seconds:(%d+)'))
        return 1
        """)

    /// Lets an incarnation vote. It will never issue a token at or below the floor.
    ///
    /// KEYS: node.
    /// ARGV: run id, cluster id, number of nodes, index, maximum TTL in ms, floor, 1 if every write is synced else 0,
    /// the uptime in s at which the node was noticed to have forgotten or '' if it was not, the server's own name or
    /// '', the run id of the former incarnation if the data are known to be complete or else ''.
    /// Returns: 1 admitted; 0 the record belongs to another cluster, another size or another index, or the server has
    /// been restarted or flushed since it was judged.
    /// Atomic: floor and admission appear together. The floor never sinks, so two admissions at once do no harm. The
    /// verdict about one incarnation never admits another one. The vote is written as the first field, because the
    /// other scripts find it faster there. Fields that only a blank or a prepared node needs are removed.
    static let admit = RedisScript(
        name: "admit", needsRunID: true,
        """
        local node = redis.call('HMGET', KEYS[1], 'cluster', 'nodes', 'index', 'vote', 'blank_since')
        if string.match(redis.call('INFO', 'server'), 'run_id:(%x+)') ~= ARGV[1] then return 0 end
        if not node[1] and node[5] ~= ARGV[8] then return 0 end
        if node[4] and (node[5] or '') ~= ARGV[8] then return 0 end
        if node[1] and (node[1] ~= ARGV[2] or node[2] ~= ARGV[3] or node[3] ~= ARGV[4]) then return 0 end
        local vote = node[4] or string.format('%016.0f %016.0f %012.0f ', 0, 0, 0)
        local floor, high, maximum
        \(readVote)
        floor = math.max(floor, tonumber(ARGV[6]))
        high = math.max(high, floor)
        redis.call('DEL', KEYS[1])
        redis.call('HSET', KEYS[1],
            'vote', string.format('%016.0f %016.0f %012.0f ', floor, high, tonumber(ARGV[5])) .. ARGV[1],
            'cluster', ARGV[2], 'nodes', ARGV[3], 'index', ARGV[4], 'maximum_ttl', ARGV[5], 'durable', ARGV[7],
            'server', ARGV[9])
        \(keepEpoch(of: "ARGV[10]", for: "ARGV[1]"))
        return 1
        """)

    /// The arguments of ``admit`` for a node that was judged.
    static func admitArguments(
        _ node: AdmissionRule.Node, _ cluster: ClusterDescriptor, floor: Int64
    ) -> [RedisArgument] {
        let forgotSince = node.record.lapse.map { "\($0.since.components.seconds)" } ?? ""
        return [
            RedisArgument(node.runID), RedisArgument(cluster.id), RedisArgument(cluster.nodes),
            RedisArgument(node.index), RedisArgument(cluster.maximumTTL.milliseconds), RedisArgument(floor),
            node.syncsEveryWrite ? 1 : 0, RedisArgument(forgotSince), RedisArgument(node.ownName),
            RedisArgument(AdmissionRule.isWhole(node) ? node.record.admitted ?? "" : ""),
        ]
    }
}
