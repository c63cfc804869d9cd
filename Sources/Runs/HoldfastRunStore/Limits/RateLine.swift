import HoldfastRedis
import HoldfastRuntime

/// The runs that wait for their turn under a ``ModelRate``. Customers take turns, and each one's runs keep their order.
///
/// A run's turn follows from its rank, and the run sleeps until then. If runs before it leave, it is woken when it
/// nears the head. The line only orders the runs: the times of the last requests alone decide whether one may pass.
/// On a cluster all keys are in the partition of the name.
///
/// | key | content |
/// |---|---|
/// | `P:hf:rate:NAME` | the times of the last requests |
/// | `P:hf:rate-line:NAME`, `P:hf:rate-due:NAME` | the runs that wait, by their places and by when they ask again |
/// | `P:hf:rate-plan:NAME` | `limit`, `window`, and the last place of each customer |
/// | `P:hf:rate-place:DIGEST` | the place of one run, which it keeps if it comes back late |
enum RateLine {
    /// - `turn(rank)`: when the run with this rank, from 0, may pass.
    /// - `depart(reply)`: takes the run out of the line, and adds the runs that sleep too long to the reply.
    private static let lua: String =
        RunLua.prelude + """
            local name, id = $arg.name, $arg.id
            local passed, waiting = $runKey.rate(name), $runKey.rateLine(name)
            local dues, plan = $runKey.rateDue(name), $runKey.ratePlan(name)
            local own = $runKey.ratePlace(redis.sha1hex(name .. '\\n' .. id))
            local limit = tonumber($arg.requests or call('HGET', plan, 'limit') or 1)
            local window = tonumber($arg.window or call('HGET', plan, 'window') or 0)
            local function turn(rank)
              local used = call('ZCARD', passed)
              local rounds = math.max(0, math.floor((used + rank - math.max(used, limit)) / limit) + 1)
              local first = used + rank - rounds * limit
              local time = first < used and call('ZRANGE', passed, first, first, 'WITHSCORES')[2] or MS
              return math.max(MS, time + rounds * window)
            end
            local function depart(reply)
              call('DEL', own)
              if call('ZREM', waiting, id) == 0 then return reply end
              call('ZREM', dues, id)
              local head = call('ZRANGE', waiting, 0, 4)
              if not head[1] then call('DEL', plan) end
              for rank, other in ipairs(head) do
                if tonumber(call('ZSCORE', dues, other) or 0) > turn(rank - 1) + 100 then
                  call('ZADD', dues, int(MS), other)
                  reply[#reply + 1] = other
                end
              end
              return reply
            end

            """

    static let reserve: RedisScript = RedisScript(
        ofRuns: "agent.rate", parameters: "name id requests window nonce customer",
        contract: """
            Counts a request, or gives the run a place in the line.

            - ARGV: prefix; name; id; requests; the window in ms; a text that no other request has; the customer.
            - Returns: 0, or the ms until the run's turn; then the runs that must be woken.
            Atomic: no window has more requests, and a new run does not take the turn of one that waits.
            """,
        lua + """
            if call('ZSCORE', passed, $arg.nonce) then return { 0 } end
            call('ZREMRANGEBYSCORE', passed, '-inf', int(MS - window))
            for _, late in ipairs(call('ZRANGEBYSCORE', dues, '-inf', int(MS - 5000), 'LIMIT', 0, 100)) do
              call('ZREM', waiting, late)
              call('ZREM', dues, late)
            end
            local place, customer = call('GET', own), 'last:' .. $arg.customer
            if not place then
              local head = call('ZRANGE', waiting, 0, 0, 'WITHSCORES')[2] or MS
              place = int(math.max(head, call('HGET', plan, customer) or 0) + 1)
              call('HSET', plan, customer, place)
            end
            call('ZADD', waiting, place, id)
            local due = turn(call('ZRANK', waiting, id))
            if due <= MS then
              call('ZADD', passed, int(MS), $arg.nonce)
              call('PEXPIRE', passed, int(window))
              return depart({ 0 })
            end
            call('ZADD', dues, int(due), id)
            call('HSET', plan, 'limit', $arg.requests, 'window', $arg.window)
            -- A run that comes back an hour late goes to the end of the line.
            call('SET', own, place, 'PX', int(due - MS + 3600000))
            local last = call('ZRANGE', dues, -1, -1, 'WITHSCORES')[2]
            for _, key in ipairs({ waiting, dues, plan }) do call('PEXPIREAT', key, int(last + 60000)) end
            return { due - MS }
            """)

    static let leave: RedisScript = .init(
        ofRuns: "agent.rate.leave", parameters: "name id requests window",
        contract: """
            Takes a run out of the line.

            - ARGV: prefix; name; id.
            - Returns: 0; then the runs that must be woken.
            Atomic: the runs behind it move up.
            """,
        lua + "return depart({ 0 })")
}

extension RunStore {
    /// - Parameter customer: Is the same for the runs that share a limit for their context.
    /// - Returns: nil if the run may pass now, or else how long it must wait.
    package func reserve(_ rate: ModelRate, for run: String, of customer: String) async throws(RunError) -> Duration? {
        let arguments: [RedisArgument] = [
            RedisArgument(run), RedisArgument(max(1, rate.requests)), RedisArgument(max(1, rate.window.milliseconds)),
            RedisArgument(client.runtime.randomHex(bytes: 8)), RedisArgument(customer),
        ]
        let pause: Int64 = try await call(RateLine.reserve, at: rate.name, arguments)
        return pause > 0 ? .milliseconds(pause) : nil
    }

    package func leaveLine(ofRate name: String, _ run: String) async throws(RunError) {
        _ = try await call(RateLine.leave, at: name, [RedisArgument(run)])
    }

    private func call(_ script: RedisScript, at name: String, _ more: [RedisArgument]) async throws(RunError) -> Int64 {
        let owner: RunStore = part(in: whole.partition(hashing: name))
        let reply: [RedisReply] = try await owner.call(script, [RedisArgument(name)] + more).array ?? []
        // A run that misses this is woken at its former turn.
        for run in reply.dropFirst().compactMap(\.text) {
            try? await locate(run).wake(run)
        }
        return reply.first?.integer ?? 0
    }
}
