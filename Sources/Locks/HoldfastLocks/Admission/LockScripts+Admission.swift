import HoldfastRedis
import HoldfastRuntime

/// The scripts that initialise a node, and give it the right to vote or take it away.
extension LockScripts {
    static let admission = [prepare, notice, migrate, distrust, admit]

    enum Prepare: String, ScriptParameter { case run, cluster, nodes, index, maximumTTL, floor }

    static let prepare = RedisScript(
        name: "prepare", names: names(with: Prepare.self) + keysOfNode,
        contract: """
            The first phase of initialising a blank cluster: writes the descriptor, without the right to vote.

            KEYS: node.
            ARGV: run id, cluster id, number of nodes, index, maximum TTL in ms, the first floor.
            Returns: 1 written, or written before by this cluster's init in this incarnation; 0 the node has a record.
            Atomic: two initialisers cannot both find the node blank.
            """,
        """
        local node = redis.call('HMGET', $key.node, $list(node: $nodeField.cluster, $nodeField.vote, $
          $nodeField.prepared, $nodeField.index))
        if $node.cluster then
            if $node.cluster == $arg.cluster and not $node.vote and $node.prepared == $arg.run $
              and $node.index == $arg.index then return 1 end
            return 0
        end
        redis.call('HSET', $key.node, $nodeField.cluster, $arg.cluster, $nodeField.nodes, $arg.nodes, $
          $nodeField.index, $arg.index,
            $nodeField.maximumTTL, $arg.maximumTTL, $nodeField.prepared, $arg.run, $nodeField.firstFloor, $arg.floor)
        redis.call('DEL', $key.members, $key.addresses)
        return 1
        """)

    static let notice = RedisScript(
        name: "notice", names: names + keysOfNode,
        contract: """
            Notes on a blank node when it was first seen to be blank. Its uptime alone does not tell for how long it has
            forgotten nothing, because FLUSHALL deletes everything without a restart. If the node forgets again, the
            note is gone, too.

            KEYS: node.
            ARGV: none.
            Returns: 1 noted, or noted before in this incarnation; 0 the node is not blank.
            Atomic: incarnation and uptime are those of the server that keeps the note.
            """,
        """
        local node = redis.call('HMGET', $key.node, $list(node: $nodeField.cluster, $nodeField.blankRun))
        if $node.cluster then return 0 end
        local server = redis.call('INFO', 'server')
        local run = string.match(server, 'run_id:(%x+)')
        if $node.blankRun == run then return 1 end
        redis.call('HSET', $key.node, $nodeField.blankRun, run, $nodeField.blankSince, string.match(server, $
          'uptime_in_seconds:(%d+)'))
        return 1
        """)

    static let migrate = RedisScript(
        name: "node.migrate", names: names + keysOfNode,
        contract: """
            Brings the data of a node to the current `StoredFormat`. Those without a number need nothing but the number.

            KEYS: node.
            ARGV: none.
            Returns: nothing.
            Atomic: a node that was emptied meanwhile stays blank.
            """,
        """
        if redis.call('HEXISTS', $key.node, $nodeField.cluster) == 1 then
            redis.call('HSETNX', $key.node, $nodeField.format, \(StoredFormat.current))
        end
        """)

    enum Distrust: String, ScriptParameter { case run }

    static let distrust = RedisScript(
        name: "distrust", names: names(with: Distrust.self) + keysOfNode,
        contract: """
            Takes the vote from an incarnation that has evicted keys. It may have forgotten leases and counters, and is
            admitted again like a node that forgot. If its memory was never full, nothing changes.

            KEYS: node.
            ARGV: run id.
            Returns: 1 it no longer votes; 0 it has evicted nothing, is another incarnation, or did not vote.
            Atomic: no client can admit it between the check and the note.
            """,
        """
        local vote = redis.call('HGET', $key.node, $nodeField.vote)
        if not vote or $vote.voter ~= $arg.run then return 0 end
        if string.match(redis.call('INFO', 'stats'), 'evicted_keys:(%d+)') == '0' then return 0 end
        redis.call('HDEL', $key.node, $nodeField.durable)
        redis.call('HSET', $key.node, $nodeField.vote, $vote.withoutVoter, $nodeField.blankRun, $arg.run,
            $nodeField.blankSince, string.match(redis.call('INFO', 'server'), 'uptime_in_seconds:(%d+)'))
        return 1
        """)

    enum Admit: String, ScriptParameter {
        case run, cluster, nodes, index, maximumTTL, floor, isDurable, blankSince, server, formerRun
        case expectedMembers, members
    }

    static let admit = RedisScript(
        name: "admit", needsRunID: true, names: names(with: Admit.self) + keysOfNode,
        contract: """
            Lets an incarnation vote. It will never issue a token at or below the floor.

            KEYS: node.
            ARGV: run id, cluster id, number of nodes, index, maximum TTL in ms, floor, 1 if every write is synced else
            0, the uptime in s at which the node was noticed to have forgotten or '' if it was not, the server's own
            name or '', the run id of the former incarnation if the data are known to be complete or else '', the
            membership that the client has read, and that membership with what the other nodes know and the server's
            identity from now on.
            Returns: 1 admitted; 0 the record belongs to another cluster, another size or another index, or the server
            has been restarted, flushed or given another membership since it was judged.
            Atomic: floor and admission appear together. The floor never sinks, so two admissions at once do no harm.
            The verdict about one incarnation never admits another one. The vote is written as the first field, because
            the other scripts find it faster there. Fields that only a blank or a prepared node needs are removed.
            """,
        """
        local node = redis.call('HMGET', $key.node, $list(node: $nodeField.cluster, $nodeField.nodes, $
          $nodeField.index, $nodeField.vote, $nodeField.blankSince))
        if string.match(redis.call('INFO', 'server'), 'run_id:(%x+)') ~= $arg.run then return 0 end
        if not $node.cluster and $node.blankSince ~= $arg.blankSince then return 0 end
        if $node.vote and ($node.blankSince or '') ~= $arg.blankSince then return 0 end
        if $node.cluster and ($node.cluster ~= $arg.cluster or $node.nodes ~= $arg.nodes $
          or $node.index ~= $arg.index) then return 0 end
        if (redis.call('GET', $key.members) or '') ~= $arg.expectedMembers then return 0 end
        local stored = $node.vote
        \(writeAdmission)
        \(keepEpoch(of: "$arg.formerRun", for: "$arg.run", in: names(with: Admit.self)))
        return 1
        """)

    /// Lua: replaces the node's record by that of a voter. `stored` is its present vote, if it has one.
    static let writeAdmission: LuaFragment = LuaFragment(
        needs: "stored", defines: "vote floor high maximum", names: names(with: Admit.self) + keysOfNode,
        """
        local vote = stored or $vote.format(0, 0, 0)
        local floor, high, maximum
        \(readVote)
        floor = math.max(floor, tonumber($arg.floor))
        high = math.max(high, floor)
        redis.call('DEL', $key.node, $key.members)
        if $arg.members ~= '' then redis.call('SET', $key.members, $arg.members) end
        redis.call('HSET', $key.node,
            $nodeField.vote, $vote.format(floor, high, tonumber($arg.maximumTTL)) .. $arg.run,
            $nodeField.cluster, $arg.cluster, $nodeField.nodes, $arg.nodes, $nodeField.index, $arg.index, $
              $nodeField.maximumTTL, $arg.maximumTTL, $nodeField.durable, $arg.isDurable,
            $nodeField.server, $arg.server, $nodeField.format, \(StoredFormat.current))
        """)

    /// The arguments of ``admit`` for a node that was judged.
    /// - Parameters:
    ///   - known: The latest servers that the other nodes know.
    ///   - identity: The server's identity from now on, if it changes.
    static func admitArguments(
        _ node: AdmissionRule.Node, _ cluster: ClusterDescriptor, floor: Int64, known: Membership = Membership(),
        identity: ServerID? = nil
    ) -> [RedisArgument] {
        var members = node.record.members
        members.merge(known)
        members[node.index] = identity ?? node.identity
        let forgotSince = node.record.lapse.map { "\($0.since.components.seconds)" } ?? ""
        return Admit.arguments {
            switch $0 {
            case .run: RedisArgument(node.runID)
            case .cluster: RedisArgument(cluster.id)
            case .nodes: RedisArgument(cluster.nodes)
            case .index: RedisArgument(node.index)
            case .maximumTTL: RedisArgument(cluster.maximumTTL.milliseconds)
            case .floor: RedisArgument(floor)
            case .isDurable: node.syncsEveryWrite ? 1 : 0
            case .blankSince: RedisArgument(forgotSince)
            case .server: RedisArgument(node.ownName)
            case .formerRun: RedisArgument(AdmissionRule.isWhole(node) ? node.record.admitted ?? "" : "")
            case .expectedMembers: RedisArgument(node.record.membersText)
            case .members: RedisArgument(members.text)
            }
        }
    }
}
