import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime

/// How many runs of an agent all workers together execute at once. The others wait without a worker, oldest first.
///
/// A run that waits for a person, a job or another run does not count.
public struct RunConcurrency: Sendable, Hashable {
    /// For all runs of the agent. Nil sets no limit.
    public var runs: Int?
    /// For the runs that have the same value under this name in their context, such as `["customer": 2]`.
    public var perContext: [String: Int]

    public init(runs: Int? = nil, perContext: [String: Int] = [:]) {
        self.runs = runs
        self.perContext = perContext
    }

    /// One limit, with the runs that share it.
    struct Gate: Sendable {
        let name: String
        let limit: Int
        /// For people.
        let subject: String
    }

    /// The agent's gate comes last. So only as many runs of one customer stand in its line as may be executed, and
    /// they cannot starve those of another.
    func gates(of request: RunRequest) -> [Gate] {
        let own: [Gate] = perContext.sorted { $0.key < $1.key }.compactMap { name, limit in
            request.context.values[name].map { value in
                Gate(
                    name: "\(request.agent):\(name):\(RunNames.digest(value).prefix(32))", limit: max(1, limit),
                    subject: "this \(name)")
            }
        }
        return own + (runs.map { [Gate(name: request.agent, limit: max(1, $0), subject: "the agent")] } ?? [])
    }

    /// Is the same for the runs that share all limits for their context.
    func customer(of request: RunRequest) -> String {
        RunConcurrency(perContext: perContext).gates(of: request).map(\.name).joined(separator: " ")
    }

    /// A gate is the set `P:hf:slots:GATE` of the runs that have a slot, and their line `P:hf:slotline:GATE`. A run's
    /// field `slots` has its gates with their limits, and `gate` the one where it waits. A slot needs no lease: the
    /// script that lets its run wait or end also frees it, and a run whose worker dies goes to another worker.
    ///
    /// - `grant(gate, limit, except)`: gives free slots to the runs in the line, and wakes all of them but one.
    /// - `vacate(id)`: frees the slots of a run, and takes it out of its line. With ``SharedGates`` a job does that.
    static let lua: String = """
        local function slots(gate) return P .. ':hf:slots:' .. gate end
        local function slotline(gate) return P .. ':hf:slotline:' .. gate end
        local function grant(gate, limit, except)
          while call('SCARD', slots(gate)) < limit do
            local id = call('ZPOPMIN', slotline(gate))[1]
            if not id then return end
            if live(id) and field(run(id), 'gate') == gate then
              local held = decode(field(run(id), 'slots'))
              held[gate] = limit
              call('SADD', slots(gate), id)
              call('HSET', run(id), 'slots', cjson.encode(held))
              call('HDEL', run(id), 'gate')
              if id ~= except then wake(id) end
            end
          end
        end
        local function vacate(id)
          local known = record(run(id), 'slots', 'gate', 'member', 'home')
          call('HDEL', run(id), 'slots', 'gate', 'member')
          if known.member then
            local job = 'vacate-' .. redis.sha1hex(known.member)
            spawn(known.home .. '.callbacks', job, '\(RunScripts.vacateFunction)',
              { member = known.member, gates = decode(known.slots) }, 'frees the slots of ' .. id, '60', '10', '[5]',
              '0')
            return call('HSET', P .. ':job:' .. job, 'result_ttl', '0')
          end
          if known.gate then call('ZREM', slotline(known.gate), id) end
          for gate, limit in pairs(decode(known.slots)) do
            call('SREM', slots(gate), id)
            grant(gate, limit)
          end
        end
        """

    /// Begins the scripts that admit a run. A job is repeated if its worker dies just after it has let the run wait, so
    /// the status cannot say whether the run needs slots.
    static let ownerLua: String = """
        local id, queue, job, execution = unpack(ARGV, 2, 5)
        local known = record(run(id), 'job', 'status', 'member', 'home', 'created')
        \(RunScripts.ownerGuard)
        if not live(id) then return { 'lost' } end
        if known.status == 'waiting' then move(id, 'queued', 'waiting') end

        """

    /// Takes a slot at each gate, in their order, or puts the run into the line of the first gate that is full. A slot
    /// that was granted under a higher limit is given back if the gate has too many runs.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; id; queue, job and execution of the activation; then the name and the limit of each gate.
    /// - Returns: the number of the full gate, from 1, or 0; `{'lost'}` the execution no longer has the run.
    /// Atomic: a gate never has more runs than its limit, and a free slot is never left while runs wait for it.
    static let admit: RedisScript = RedisScript(
        name: "agent.admit",
        OwnerScripts.lua + ownerLua + """
            local held, isSurplus = decode(field(run(id), 'slots')), false
            for at = 6, #ARGV, 2 do
              local gate, limit = ARGV[at], tonumber(ARGV[at + 1])
              if held[gate] and held[gate] ~= limit then
                held[gate] = limit
                call('HSET', run(id), 'slots', cjson.encode(held))
                isSurplus = isSurplus or call('SCARD', slots(gate)) > limit
                grant(gate, limit, id)
                held = decode(field(run(id), 'slots'))
              end
            end
            if isSurplus then vacate(id) end
            for at = 6, #ARGV, 2 do
              local gate = ARGV[at]
              if call('SISMEMBER', slots(gate), id) == 0 then
                -- A worker of an earlier release frees no slot, and neither does a caller that has died.
                for _, other in ipairs(call('SRANDMEMBER', slots(gate), 3)) do
                  local isIdle = field(run(other), 'status') == 'waiting' and field(run(other), 'gate') == ''
                  if isIdle or not live(other) or isAbandoned(other) then call('SREM', slots(gate), other) end
                end
                call('HSET', run(id), 'gate', gate)
                call('ZADD', slotline(gate), known.created, id)
                grant(gate, tonumber(ARGV[at + 1]), id)
                if call('SISMEMBER', slots(gate), id) == 0 then return (at - 4) / 2 end
              end
            end
            return 0
            """)
}

extension RunStore {
    /// - Returns: the first gate that is full, or nil if the run has all its slots.
    func admit(
        _ run: String, as activation: RunJournal.Activation, at gates: [RunConcurrency.Gate]
    ) async throws(RunError) -> RunConcurrency.Gate? {
        guard !gates.isEmpty else { return nil }
        let arguments: [RedisArgument] = [RedisArgument(run)] + activation.arguments + gates.arguments
        let full: Int? =
            whole.isPartitioned
            ? try await SharedGates(self).admit(run, arguments, at: gates)
            : try await call(RunConcurrency.admit, arguments).integer.map { Int($0) }
        guard let full else { throw .lostOwnership(run: run) }
        return gates.indices.contains(full - 1) ? gates[full - 1] : nil
    }
}

extension [RunConcurrency.Gate] {
    var arguments: [RedisArgument] { flatMap { [RedisArgument($0.name), RedisArgument($0.limit)] } }
}
