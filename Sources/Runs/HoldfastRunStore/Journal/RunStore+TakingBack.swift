import HoldfastJobs
import HoldfastRedis

/// Lets a child that has ended undo its steps, because a run above is refused or cancelled.
extension RunStore {
    private enum TakeBack: String, ScriptParameter {
        case id, taker, round, reopening, cancellation
    }

    static let takeBackScript: RedisScript = RedisScript(
        ofRuns: "agent.takeBack",
        contract: """
            Continues an ended run as a cancelled one, also if it has completed.

            - ARGV: prefix; `TakeBack`.
            - `TakeBack`:
              - id, taker: the run, and the run above it.
              - round: stands for this try. A second call with it changes nothing.
              - reopening, cancellation: the data of the two entries.
            - Returns: 1 if the run has not ended, else 0.
            Atomic: the run makes no step forward.
            """,
        ArchiveGate.lua + StoreCipher.guardLua() + RunLua.prelude + """
            \(TakeBack.lua)
            local question = missing('run', id)
            if question then return question end
            if live(id) then return 1 end
            local known = record(run(id), $run.status, $run.fork, $run.parent, $run.secrets, $run.takenBack)
            if not known.status or known.fork or known.taken_back == round then return 0 end
            -- A run loses its secrets when it completes.
            local secrets = known.secrets or field(run(taker), $run.secrets)
            if secrets ~= '' then call('HSET', run(id), $run.secrets, secrets) end
            call('HDEL', run(id), $run.secretsExpired)
            call('HSET', run(id), $run.takenBack, round, $run.reopened, '1', $run.stop, '1')
            call('SADD', children(known.parent), id)
            for _, key in ipairs({ run, journal, files, stream }) do call('PERSIST', key(id)) end
            expireFirst(id)
            keepTree(id)
            dropNote(id)
            write(id, 'reopened', reopening)
            write(id, 'cancelled', cancellation)
            activate(id)
            return 1
            """
    ).durable

    /// - Parameter round: Stands for this try, so that the child gets only one.
    /// - Returns: whether the child is now undoing its steps.
    package func takeBack(_ child: String, for taker: String, round: String) async throws(RunError) -> Bool {
        let by: String = "the run \(taker)"
        let reply: RedisReply = try await write(Self.takeBackScript) { sealer in
            TakeBack.arguments {
                switch $0 {
                case .id: RedisArgument(child)
                case .taker: RedisArgument(taker)
                case .round: RedisArgument(round)
                case .reopening: sealer.entry(.reopened(turns: AgentLimits().turns, by: by), of: child)
                case .cancellation: sealer.entry(.cancelled(reason: "\(by) undoes its steps", by: by), of: child)
                }
            }
        }
        return reply.integer == 1
    }
}
